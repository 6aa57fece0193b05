/**
 * {@code claviger run}, {@code hold} and {@code acquire}: get a lock, keep it, and act when it is lost. Start with
 * {@link io.claviger.cli.run.RunCommand}.
 *
 * <p>Internal; may change in any release.
 */
@NullMarked
package io.claviger.cli.run;

import org.jspecify.annotations.NullMarked;
