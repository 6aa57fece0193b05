/**
 * {@code claviger once}: checks, lists, mutes and forgets the runs of run-once jobs, on every backend with records. Start with
 * {@link io.claviger.cli.once.OnceCommand}.
 *
 * <p>Internal; may change in any release.
 */
@NullMarked
package io.claviger.cli.once;

import org.jspecify.annotations.NullMarked;
