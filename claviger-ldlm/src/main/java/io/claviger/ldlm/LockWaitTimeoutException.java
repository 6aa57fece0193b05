package io.claviger.ldlm;

/**
 * The server's response if the wait timeout has passed. The request had no effect. {@link LdlmClient#lock} does not throw
 * it, but returns a lock that is not locked.
 */
public final class LockWaitTimeoutException extends LdlmException {
    /** LDLM's error code for this exception. */
    public static final int CODE = 3;

    private static final long serialVersionUID = 1L;

    /** Creates an exception with the server's message. */
    public LockWaitTimeoutException(String message) {
        super(CODE, message);
    }
}
