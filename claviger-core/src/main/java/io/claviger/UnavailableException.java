package io.claviger;

/**
 * No server could be reached, and the request had no effect. A retry may succeed.
 *
 * <p>A request for a lock that was made just as an outage began may still have reached the server. The client then gives
 * that lock back when it reconnects, or the lock ends with its session.
 */
public final class UnavailableException extends ClavigerException {
    private static final long serialVersionUID = 1L;

    /** Creates the exception. The message should name the address that could not be reached, and the cause. */
    public UnavailableException(String message) {
        super(message);
    }
}
