package io.claviger.spi;

import io.claviger.Lease;
import io.claviger.RejectedException;
import io.claviger.backend.LeaseWrapper;
import io.claviger.backend.UserCallbacks;
import java.time.Duration;
import java.util.Collection;
import java.util.Collections;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * The leases of one backend under which tasks run. Closing a backend frees all its locks, so the client closes it only after
 * these leases have ended (SPEC S23). Until then, the backend renews them as usual. Thread-safe.
 *
 * <p>Internal; may change in any release.
 */
public final class RunningTasks {
    /** How long a closing client lets its tasks work before it tells them to stop. */
    public static final Duration TIME_TO_FINISH = Duration.ofSeconds(5);

    /** How long it then waits for them. Both times together are below the 10 s that Docker gives a container. */
    public static final Duration TIME_TO_STOP = Duration.ofSeconds(3);

    private static final Map<LockBackend, RunningTasks> OF_BACKENDS = Collections.synchronizedMap(new WeakHashMap<>());

    private enum Phase {
        OPEN,
        FINISHING,
        STOPPING,
        /** The backend refuses requests itself. */
        CLOSED
    }

    /** Guarded by this, like the set below. */
    private final Set<BackendLease> leases = new HashSet<>();

    @SuppressWarnings("UndefinedEquals") // The set compares identities.
    private final Set<CompletableFuture<?>> waiters = Collections.newSetFromMap(new IdentityHashMap<>());

    /** Changes only under this object's monitor. */
    private volatile Phase phase = Phase.OPEN;

    private RunningTasks() {}

    /** Returns the tasks of a backend without listeners. */
    public static RunningTasks of(LockBackend backend) {
        return OF_BACKENDS.computeIfAbsent(backend, _ -> new RunningTasks());
    }

    /** Notes that a task begins under a lease, which counts from now until its end. If it is too late, the lease is lost. */
    public static void add(Lease lease) {
        if (LeaseWrapper.innermost(lease) instanceof BackendLease grant) {
            of(grant.backend()).begin(grant);
        }
    }

    private void begin(BackendLease lease) {
        boolean isLate;
        boolean isNew;
        synchronized (this) {
            isLate = phase == Phase.STOPPING || phase == Phase.CLOSED;
            isNew = leases.add(lease);
        }
        if (isNew) {
            lease.ended().thenRun(() -> end(lease));
        }
        if (isLate) {
            lease.stopHolder();
        }
    }

    private synchronized void end(BackendLease lease) {
        leases.remove(lease);
    }

    /** Sends a request that is no part of a task. It fails as soon as the client begins to close. */
    public CompletableFuture<Optional<Lease>> request(Supplier<CompletableFuture<Optional<Lease>>> send) {
        if (phase == Phase.CLOSED) {
            return send.get();
        } else if (phase != Phase.OPEN) {
            return CompletableFuture.failedFuture(closed());
        }
        CompletableFuture<Optional<Lease>> pending = send.get();
        if (pending.isDone()) {
            return pending;
        }
        // A future of the same class: a thread that waits for a response of a server also reads it.
        CompletableFuture<Optional<Lease>> outcome = pending.newIncompleteFuture();
        if (!addWaiter(outcome)) {
            outcome.completeExceptionally(closed());
        }
        outcome.whenComplete((_, failure) -> {
            removeWaiter(outcome);
            if (failure != null) {
                pending.cancel(true);
            }
        });
        pending.whenComplete((lease, failure) -> {
            if (failure != null) {
                outcome.completeExceptionally(failure);
            } else if (!outcome.complete(lease)) {
                // The request was withdrawn while the grant was on its way (S9).
                lease.ifPresent(Lease::closeUnused);
            }
        });
        return outcome;
    }

    private synchronized boolean addWaiter(CompletableFuture<?> waiter) {
        return phase == Phase.OPEN && waiters.add(waiter);
    }

    @SuppressWarnings("UndefinedEquals") // The set compares identities.
    private synchronized void removeWaiter(CompletableFuture<?> waiter) {
        waiters.remove(waiter);
    }

    private static RejectedException closed() {
        return new RejectedException("the client is closed");
    }

    /**
     * Closes a backend after its tasks. <b>Blocks</b> for at most {@link #TIME_TO_FINISH} and {@link #TIME_TO_STOP}, and
     * leaves the rest to a daemon thread.
     *
     * @param own the leases of the calling thread, whose tasks cannot end before this call does
     */
    public void close(LockBackend backend, Collection<Lease> own) {
        List<CompletableFuture<?>> waiting;
        synchronized (this) {
            if (phase != Phase.OPEN) {
                return;
            }
            phase = leases.isEmpty() ? Phase.CLOSED : Phase.FINISHING;
            waiting = leases.isEmpty() ? List.of() : List.copyOf(waiters);
        }
        waiting.forEach(waiter -> waiter.completeExceptionally(closed()));
        Set<Lease> spared =
                new HashSet<>(own.stream().map(LeaseWrapper::innermost).toList());
        if (!await(endOfAllBut(spared), TIME_TO_FINISH)) {
            stopAllBut(spared);
            await(endOfAllBut(spared), TIME_TO_STOP);
        }
        CompletableFuture<Void> rest = endOfAllBut(Set.of());
        if (rest.isDone()) {
            backend.close();
        } else {
            rest.thenRunAsync(backend::close, UserCallbacks.defaultExecutor());
        }
    }

    /** A task can begin further ones, so this looks again until it finds none. */
    private CompletableFuture<Void> endOfAllBut(Set<Lease> spared) {
        CompletableFuture<?>[] ends;
        synchronized (this) {
            leases.removeIf(lease -> lease.ended().isDone());
            phase = leases.isEmpty() ? Phase.CLOSED : phase;
            ends = leases.stream()
                    .filter(lease -> !spared.contains(lease))
                    .map(BackendLease::ended)
                    .toArray(CompletableFuture<?>[]::new);
        }
        return ends.length == 0
                ? CompletableFuture.completedFuture(null)
                : CompletableFuture.allOf(ends).thenCompose(_ -> endOfAllBut(spared));
    }

    private void stopAllBut(Set<Lease> spared) {
        List<BackendLease> running;
        synchronized (this) {
            phase = phase == Phase.CLOSED ? phase : Phase.STOPPING;
            running = leases.stream().filter(lease -> !spared.contains(lease)).toList();
        }
        running.forEach(BackendLease::stopHolder);
    }

    /** Uses the real clock, because that of a test may stand still. An interrupt does not end the wait. */
    private static boolean await(CompletableFuture<Void> end, Duration limit) {
        return UserCallbacks.join(
                end.thenApply(_ -> true).completeOnTimeout(false, limit.toNanos(), TimeUnit.NANOSECONDS));
    }
}
