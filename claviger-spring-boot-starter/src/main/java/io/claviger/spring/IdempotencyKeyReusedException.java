package io.claviger.spring;

/** A method with {@link Idempotent} has done no work, because its key was used for another request. HTTP has the status 422 for that. */
public final class IdempotencyKeyReusedException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    /** Creates the exception, for example for a mock in a test. */
    public IdempotencyKeyReusedException(String message) {
        super(message);
    }
}
