/**
 * {@code claviger bench}, which measures a server. Start with {@link io.claviger.cli.bench.BenchCommand}.
 *
 * <p>Internal; may change in any release.
 */
@NullMarked
package io.claviger.cli.bench;

import org.jspecify.annotations.NullMarked;
