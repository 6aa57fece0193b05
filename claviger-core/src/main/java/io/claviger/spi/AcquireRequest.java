package io.claviger.spi;

import io.claviger.LockOptions;
import io.claviger.LockOptions.Renewal;
import io.claviger.engine.Command;
import io.claviger.engine.Command.Renewing;
import io.claviger.engine.Command.Waiting;
import io.claviger.engine.Origin;
import io.claviger.engine.OwnerKey;
import java.time.Duration;
import java.util.Optional;

/**
 * A request to a backend for permits of a name. The values have already been checked.
 *
 * @param name the name of the lock: not empty, and well-formed Unicode
 * @param permits the number of permits, from 1 to the capacity
 * @param capacity the number of permits that the name has: 1 for a mutex, {@link Integer#MAX_VALUE} for a reader-writer
 *     lock
 * @param options how the lock is held
 * @param waitLimit the timeout of the wait: empty for none, zero to try once without queueing
 */
public record AcquireRequest(
        String name, int permits, int capacity, LockOptions options, Optional<Duration> waitLimit) {

    /** Returns whether the request gets its response at once, without queueing. */
    public boolean isTry() {
        return waitLimit.map(Duration::isZero).orElse(false);
    }

    /** Returns whether the request is for all permits of the name, so that a holder is alone. */
    public boolean isExclusive() {
        return permits == capacity;
    }

    /** Returns whether only the holder itself renews the lease. */
    public boolean isManual() {
        return options.renewal() == Renewal.MANUAL;
    }

    /** Returns the length of the lease; 0 if there is none. */
    public long leaseNanos() {
        return options.lease().map(Duration::toNanos).orElse(0L);
    }

    /** Returns this request as a command for an engine. */
    public Command.Acquire toCommand(Origin origin, OwnerKey key) {
        return new Command.Acquire(
                origin,
                name,
                key,
                permits,
                capacity,
                leaseNanos(),
                isTry() ? Waiting.NEVER : Waiting.QUEUE,
                renewing(),
                options.actor().orElse(""),
                options.atLeast().map(Duration::toNanos).orElse(0L));
    }

    /**
     * Returns the command with which an engine adopts a lease after a hand-off, with the options of this request.
     */
    public Command.Adopt toAdoption(Origin origin, OwnerKey ticket, OwnerKey key) {
        return new Command.Adopt(
                origin, ticket, key, leaseNanos(), renewing(), options.actor().orElse(""));
    }

    private Renewing renewing() {
        return isManual() ? Renewing.BY_KEY : Renewing.BY_SESSION;
    }
}
