package io.claviger.internal.failure;

import java.io.Serializable;
import java.time.Duration;
import java.util.Optional;

/** The reason of an exception from a read that the store has refused because it gets too many requests. */
public enum Throttling {
    /** The call has changed nothing, and may succeed if it is repeated. */
    THROTTLED_READ;

    /**
     * Attaches this reason to a new exception, and returns that exception.
     *
     * @param timeout how long a call on records may take in this store
     */
    public <T extends Throwable> T attachTo(T failure, Duration timeout) {
        return Reasons.attach(failure, this, new Details(timeout));
    }

    /** Returns how long the call of an exception may be retried; empty if it was not throttled. */
    public static Optional<Duration> timeoutOf(Throwable failure) {
        return Reasons.find(failure, Details.class).map(Details::timeout);
    }

    private record Details(Duration timeout) implements Serializable {}
}
