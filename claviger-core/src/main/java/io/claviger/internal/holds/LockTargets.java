package io.claviger.internal.holds;

import io.claviger.DistributedLock;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Comparator;
import java.util.Optional;

/** Finds the {@link LockTarget} of a lock of the API. */
public final class LockTargets {
    /** The order in which every client takes several locks: that of the UTF-8 bytes of their names. */
    public static final Comparator<DistributedLock> ORDER =
            Comparator.comparing(lock -> lock.name().getBytes(StandardCharsets.UTF_8), Arrays::compareUnsigned);

    private LockTargets() {}

    /**
     * Returns the target of a lock. It comes from the reentrant view, so that a wrapper counts as the lock behind it.
     *
     * @return empty for a lock of another implementation, such as a mock, that does not forward that view
     */
    public static Optional<LockTarget> of(DistributedLock lock) {
        try {
            return Optional.<ReentrantView>ofNullable(lock.asReentrantLock())
                    .map(view -> view.lockTarget)
                    .filter(target -> target.namespace().knownBackend().isPresent());
        } catch (UnsupportedOperationException noView) {
            return Optional.empty();
        }
    }

    /**
     * Checks a request before this thread waits for it without a limit.
     *
     * @throws IllegalStateException if the request needs permits that only this thread can release
     */
    public static void checkWait(DistributedLock lock) {
        if (!ThreadHolds.isEmpty()) {
            of(lock).filter(target -> !TransactionHold.isFreeFor(target)).ifPresent(ThreadHolds::checkWait);
        }
    }
}
