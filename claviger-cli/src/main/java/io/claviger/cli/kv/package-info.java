/**
 * {@code claviger kv}: reads and writes records. Start with {@link io.claviger.cli.kv.KvBaseCommand}.
 *
 * <p>Internal; may change in any release.
 */
@NullMarked
package io.claviger.cli.kv;

import org.jspecify.annotations.NullMarked;
