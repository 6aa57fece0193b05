package io.claviger.client;

import io.claviger.spi.LockBackend;
import io.claviger.spi.TimeSource;

/**
 * The components of a client that its waiting requests and its grants share.
 *
 * @param backend gives a lease its clock and the executor of its listeners
 */
record ClaimContext(
        ClientSettings settings,
        LockBackend backend,
        Connector connector,
        RequestSender sender,
        HeartbeatScheduler heartbeats,
        ClientClaimRegistry claims) {

    TimeSource time() {
        return backend.time();
    }
}
