package io.claviger;

/**
 * A write was refused because the lock that it requires is not held or was revoked. Nothing was written. The caller
 * must stop, as after the loss of a lease.
 */
public final class NotHoldingException extends RejectedException {
    private static final long serialVersionUID = 1L;

    private final String lockName;

    /**
     * Creates the exception.
     *
     * @param key the key of the record
     * @param lockName the name of the lock that must be held
     * @param grant a description of the grant that must be held
     */
    public NotHoldingException(String key, String lockName, String grant) {
        super("'" + key + "' was not changed: " + grant + " of the lock '" + lockName
                + "' is not held, or was revoked");
        this.lockName = lockName;
    }

    /** Returns the name of the lock that must be held. */
    public String lockName() {
        return lockName;
    }
}
