package io.claviger.shedlock;

import java.time.Duration;
import java.util.Optional;
import net.javacrumbs.shedlock.core.SimpleLock;

/** Claviger's lock of a job, together with the lock of another provider. */
final class DualProviderLock implements SimpleLock {
    private final HeldShedLock own;

    /** Empty after a failed extension, because ShedLock's locks then refuse all calls. */
    private volatile Optional<SimpleLock> other;

    DualProviderLock(HeldShedLock own, SimpleLock other) {
        this.own = own;
        this.other = Optional.of(other);
    }

    /** Unlocks Claviger's lock first, which clears the interrupt of a loss. */
    @Override
    public void unlock() {
        try {
            own.unlock();
        } finally {
            other.ifPresent(SimpleLock::unlock);
        }
    }

    @Override
    public Optional<SimpleLock> extend(Duration atMost, Duration atLeast) {
        Optional<SimpleLock> second = other.flatMap(lock -> lock.extend(atMost, atLeast));
        if (second.isEmpty()) {
            own.releaseIfOverdue();
        }
        Optional<SimpleLock> both = second.flatMap(
                lock -> own.extend(atMost, atLeast).map(first -> new DualProviderLock((HeldShedLock) first, lock)));
        if (both.isEmpty()) {
            other = second;
        }
        return both;
    }
}
