package io.claviger.spring;

/** A method with {@link Locked} or {@link Idempotent} did not run, because its lock was not granted in time. */
public final class LockBusyException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    /** Creates the exception, for example for a mock in a test. */
    public LockBusyException(String message) {
        super(message);
    }
}
