package io.claviger;

/**
 * No response came, so the operation may or may not have taken effect. A lock that was granted without a response ends
 * with the client's session or with its lease. A record that was written to a {@code KeyValueStore} stays.
 */
public final class IndeterminateException extends ClavigerException {
    private static final long serialVersionUID = 1L;

    /** Creates the exception. The message should name the operation. */
    public IndeterminateException(String message) {
        super(message);
    }
}
