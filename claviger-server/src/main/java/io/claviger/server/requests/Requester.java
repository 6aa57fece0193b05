package io.claviger.server.requests;

/**
 * The sender of a call.
 *
 * @param owner separates the ids and idempotency keys of clients that must not share them; empty for all others
 * @param ip its IP address, for display
 * @param network the address under which its sessions count in the memory limits
 */
public record Requester(String owner, String ip, String network) {}
