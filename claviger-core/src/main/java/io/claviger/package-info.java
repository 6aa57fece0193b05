/**
 * The public API of Claviger. Open a {@link io.claviger.LockClient}, get a {@link io.claviger.DistributedLock} from it,
 * and acquire a {@link io.claviger.Lease}:
 *
 * <pre>{@code
 * try (LockClient client = LockClient.connect("claviger://localhost")) {
 *     try (Lease lease = client.lock("invoices/42").acquire()) {
 *         lease.onLost(reason -> worker.cancel());
 *         storage.write(data, lease.token().value());
 *     }
 * }
 * }</pre>
 *
 * <p>A lock belongs to the {@code Lease} object, never to a thread. Any thread, virtual or not, may use and close the
 * lease.
 *
 * <p>To add a backend, see {@link io.claviger.spi.LockBackend}.
 */
@NullMarked
package io.claviger;

import org.jspecify.annotations.NullMarked;
