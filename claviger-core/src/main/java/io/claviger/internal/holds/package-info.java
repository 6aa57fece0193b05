/**
 * The table of the locks that each thread holds ({@link io.claviger.internal.holds.ThreadHolds}), and the tasks that run
 * under them.
 *
 * <p>The table knows leases and backends, but no lock and no client. Only {@code LockTargets} and {@code LockedTaskRunner}
 * connect it with those.
 *
 * <p>Internal; may change in any release.
 */
@NullMarked
package io.claviger.internal.holds;

import org.jspecify.annotations.NullMarked;
