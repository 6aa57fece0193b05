package io.claviger.ldlm;

import java.time.Duration;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * The options of a lock request. Immutable. Example: {@code
 * LdlmOptions.DEFAULT.withWaitTimeout(Duration.ofSeconds(30)).withSize(10)}.
 *
 * @param waitTimeout how long to wait for the lock, in whole seconds; empty or zero = no limit. A try does not wait and
 *     accepts no wait timeout
 * @param lockTimeout after how long without a renewal the server unlocks the lock, in whole seconds; zero = never;
 *     empty = the client's default
 * @param size how many clients may hold the lock at the same time; empty = 1. All requests for a name must have the
 *     same size
 */
public record LdlmOptions(Optional<Duration> waitTimeout, Optional<Duration> lockTimeout, OptionalInt size) {
    /** Waits without a limit for a lock of size 1, with the client's default lock timeout. */
    public static final LdlmOptions DEFAULT = new LdlmOptions(Optional.empty(), Optional.empty(), OptionalInt.empty());

    /**
     * Checks the values.
     *
     * @throws IllegalArgumentException if a time is negative, above 2,147,483,647 s, or not in whole seconds
     * @throws InvalidLockSizeException if the size is not above 0
     */
    public LdlmOptions {
        waitTimeout.ifPresent(time -> WholeSecondsConverter.checked("a wait timeout", time));
        lockTimeout.ifPresent(time -> WholeSecondsConverter.checked("a lock timeout", time));
        if (size.isPresent() && size.getAsInt() <= 0) {
            throw new InvalidLockSizeException("a lock size is above 0, but this is " + size.getAsInt());
        }
    }

    /** Returns the same options with another wait timeout; zero = no limit. */
    public LdlmOptions withWaitTimeout(Duration time) {
        return new LdlmOptions(Optional.of(time), lockTimeout, size);
    }

    /** Returns the same options with another lock timeout; zero = none, even if the client has a default. */
    public LdlmOptions withLockTimeout(Duration time) {
        return new LdlmOptions(waitTimeout, Optional.of(time), size);
    }

    /** Returns the same options with another size. */
    public LdlmOptions withSize(int holders) {
        return new LdlmOptions(waitTimeout, lockTimeout, OptionalInt.of(holders));
    }
}
