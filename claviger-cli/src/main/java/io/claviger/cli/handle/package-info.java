/**
 * The handle of a lock without a process, with {@code claviger renew} and {@code claviger release}. {@code claviger acquire}
 * is in the package {@code run}, whose options it shares. Start with {@link io.claviger.cli.handle.LockHandle}.
 *
 * <p>Internal; may change in any release.
 */
@NullMarked
package io.claviger.cli.handle;

import org.jspecify.annotations.NullMarked;
