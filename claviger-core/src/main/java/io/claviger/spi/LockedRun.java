package io.claviger.spi;

import io.claviger.Lease;
import io.claviger.LockedCall;
import io.claviger.LockedTask;
import io.claviger.backend.LeaseLossCheck;
import io.claviger.internal.holds.LockedTaskRunner;
import java.util.Optional;

/**
 * Runs one task under one lease, and interrupts the task if the lease is lost.
 *
 * @deprecated Use {@code runLocked}, {@code callLocked} or {@code tryRunLocked} of {@link io.claviger.LockClient}.
 */
@Deprecated(since = "0.3.0")
public final class LockedRun {
    private LockedRun() {}

    public static <E extends Exception> void run(Lease lease, LockedTask<E> task) throws E {
        LockedTaskRunner.run(lease, task);
    }

    public static <T, E extends Exception> T call(Lease lease, LockedCall<T, E> task) throws E {
        return LockedTaskRunner.call(lease, task);
    }

    public static <E extends Exception> boolean runIfGranted(Optional<Lease> granted, LockedTask<E> task) throws E {
        return LockedTaskRunner.runIfGranted(granted, task);
    }

    public static void throwIfLost(Lease lease) {
        LeaseLossCheck.throwIfLost(lease);
    }
}
