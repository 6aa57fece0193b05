package io.claviger.server.grpc;

/** The limits of the gRPC front, with their reasons. */
final class GrpcLimits {
    /** The longest message from a client, in bytes. The longest name fits. */
    static final int MAX_INBOUND_BYTES = 1024 * 1024;

    /** How many calls of one connection may be pending. Most of them wait for a lock. */
    static final int MAX_CALLS_PER_CONNECTION = 4_096;

    /** The longest headers of a call, in bytes. They contain gRPC's own headers and a password. */
    static final int MAX_HEADER_BYTES = 16 * 1024;

    /** The approximate memory of a connection without calls, with full tables of headers. */
    static final int CONNECTION_BYTES = 16 * 1024;

    /** How long a new connection may take to begin HTTP/2, including TLS. */
    static final long HANDSHAKE_SECONDS = 10;

    /** The shortest time between two pings of a client, with or without pending calls. */
    static final long CLIENT_KEEPALIVE_SECONDS = 5;

    /**
     * How many calls a connection may cancel within 10 s. Cancelling is cheap for a client but expensive for the
     * server.
     */
    static final int MAX_RESETS = 20_000;

    static final int RESET_WINDOW_SECONDS = 10;

    private GrpcLimits() {}
}
