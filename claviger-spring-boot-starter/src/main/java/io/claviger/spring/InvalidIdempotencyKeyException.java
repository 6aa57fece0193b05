package io.claviger.spring;

/** A method with {@link Idempotent} has done no work, because a part of its key is null, blank or too long. HTTP has the status 400 for that. */
public final class InvalidIdempotencyKeyException extends IllegalArgumentException {
    private static final long serialVersionUID = 1L;

    /** Creates the exception, for example for a mock in a test. */
    public InvalidIdempotencyKeyException(String message) {
        super(message);
    }
}
