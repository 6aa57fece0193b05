package io.claviger.shedlock;

import io.claviger.Lease;
import io.claviger.LockOptions;
import java.time.Duration;

/** Keeps the lock of a {@link LockedJobMonitor} taken. Failures go to the job, because ShedLock expects no exceptions. */
interface LockHoldStrategy {
    /** The shortest time for which every backend can park a lock. It is the limit of DynamoDB. */
    Duration MIN_PARK_TIME = Duration.ofMillis(200);

    /** Keeps the lock for a time from now on, and returns whether that was possible. */
    boolean extend(Duration atMost);

    /** Releases the lock without blocking, because {@code lockAtMostFor} has passed. */
    void expire();

    /** Throws a {@link io.claviger.LeaseLostException} if another holder may have had the lock since the job began. */
    void beforeCommit();

    /** Releases the lock. If {@code rest} is positive, the lock stays taken for that time. */
    void release(Duration rest);

    /** Releases a lease, or parks it if {@code rest} is positive. */
    static void end(Lease lease, Duration rest) {
        if (rest.isNegative() || rest.isZero()) {
            lease.release();
        } else {
            park(lease, rest);
        }
    }

    /** Keeps a lock taken without a holder, for at least the given time. Returns the text that adopts it. */
    static String park(Lease lease, Duration time) {
        Duration allowed = time.compareTo(LockOptions.MAX_LEASE) > 0 ? LockOptions.MAX_LEASE : time;
        return lease.handOff(allowed.compareTo(MIN_PARK_TIME) < 0 ? MIN_PARK_TIME : allowed);
    }
}
