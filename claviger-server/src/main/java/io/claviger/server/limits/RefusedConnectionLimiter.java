package io.claviger.server.limits;

import io.claviger.wire.ProtocolTexts;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Limits the connections that got no {@linkplain ConnectionLimiter slot}, and stay open only until their client has
 * received the error. Further ones are closed without a message. Thread-safe.
 */
public final class RefusedConnectionLimiter {
    /** The error for the clients of the text and the native protocol, without the end of the line. */
    public static final String LINE = ProtocolTexts.TOO_MANY_CONNECTIONS;

    /** The error for the clients of gRPC and HTTP. */
    public static final String MESSAGE = "the server has " + ProtocolTexts.CONNECTION_LIMIT
            + ", in all, from this host or of this identity. Nothing was done. Close some, or try again later";

    /** The error for an identity that has too many connections (A6). */
    public static final String IDENTITY_MESSAGE = "this identity has " + ProtocolTexts.CONNECTION_LIMIT
            + ". Nothing was done. Close some, or try again later";

    /** How long a refused client of gRPC or HTTP has for its handshake and its request. */
    public static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(5);

    /** How many refused connections may be open. */
    static final int MAX_OPEN = 64;

    private final AtomicInteger open = new AtomicInteger();

    RefusedConnectionLimiter() {}

    /** Returns whether a refused connection may stay open. If so, {@link #release()} must follow when it is closed. */
    public boolean tryAdmit() {
        return open.getAndUpdate(count -> Math.min(count + 1, MAX_OPEN)) < MAX_OPEN;
    }

    /** Records that a refused connection is closed. */
    public void release() {
        open.decrementAndGet();
    }
}
