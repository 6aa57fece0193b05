package io.claviger.shedlock;

import io.claviger.ClavigerException;
import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.LockOptions;
import io.claviger.internal.holds.AcquiredLeases;
import io.claviger.internal.holds.TransactionLease;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Keeps other nodes from running a job until {@code lockAtMostFor}, if its node crashes or is cut off. Jobs were written for
 * that contract of ShedLock, and may go on after an interrupt.
 *
 * <p>The job's own lock ends with its session, so that the job learns of a loss. A minimum hold time would keep it taken, but
 * could be neither extended nor shortened to {@code lockAtLeastFor}. So that time belongs to a second lock, which only the holder
 * of the first one requests. Thread-safe.
 */
final class CrashGuard {
    private static final String SUFFIX = "/lockAtMostFor";

    private final LockClient client;
    private final String name;
    private volatile @Nullable Lease lease;

    CrashGuard(LockClient client, String job) {
        this.client = client;
        this.name = job + SUFFIX;
    }

    String name() {
        return name;
    }

    /** Takes the guard for a time from now on. Returns false if it is still that of an earlier node. */
    boolean take(Duration time) {
        release();
        Duration allowed =
                Collections.min(List.of(time.isPositive() ? time : Duration.ofNanos(1), LockOptions.MAX_LEASE));
        Optional<Lease> granted = TransactionLease.plain(client.lock(name, LockOptions.atLeast(allowed))::tryAcquire);
        granted.ifPresent(AcquiredLeases::forget);
        lease = granted.orElse(null);
        return granted.isPresent();
    }

    /** Like {@link #take}, for a job that has its lock in any case. */
    void renew(Duration time, LockedJobMonitor job) {
        try {
            var _ = take(time);
        } catch (ClavigerException failed) {
            job.failed("extend", failed);
        }
    }

    /** Releases the guard without blocking, after its time has passed. */
    void expire() {
        Optional.ofNullable(lease).ifPresent(Lease::releaseAsync);
    }

    void release() {
        Optional.ofNullable(lease).ifPresent(Lease::closeUnused);
    }
}
