package io.claviger.server.requests;

import io.claviger.server.access.Caller;

/**
 * The sender of a call.
 *
 * @param caller its identity
 * @param ip its IP address, for display
 * @param network the address under which its sessions count in the memory limits
 */
public record Requester(Caller caller, String ip, String network) {

    /**
     * Returns the owner of its ids and idempotency keys (A2). Clients with the shared password have the same owner as
     * those of a server without an access file, so their grants survive the introduction of one.
     */
    String owner() {
        return caller.address();
    }
}
