/**
 * The command {@code claviger watch}.
 *
 * <p>Internal; may change in any release.
 */
@NullMarked
package io.claviger.cli.watch;

import org.jspecify.annotations.NullMarked;
