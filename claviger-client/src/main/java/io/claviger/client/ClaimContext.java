package io.claviger.client;

import io.claviger.spi.LockBackend;
import io.claviger.spi.TimeSource;

/**
 * The parts of a client that its waiting requests and its grants use.
 *
 * @param backend gives a lease its clock and the executor of its listeners
 */
record ClaimContext(
        ClientSettings settings,
        LockBackend backend,
        Connector connector,
        Outbox outbox,
        Heartbeats heartbeats,
        Claims claims) {

    TimeSource time() {
        return backend.time();
    }
}
