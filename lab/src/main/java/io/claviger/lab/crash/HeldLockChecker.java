package io.claviger.lab.crash;

import io.claviger.ClavigerException;
import io.claviger.DistributedLock;
import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.LockOptions;
import io.claviger.client.RemoteAdmin;
import io.claviger.testkit.HistoryChecker.Grant;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;

/** Checks a lock that is held, and may have waiters, during a fault. */
final class HeldLockChecker {
    private record Waiter(CompletableFuture<Lease> lease, long requestedNanos, long queuedNanos) {}

    private final CrashWorkload load;
    private final DistributedLock lock;
    private final Lease lease;
    private final long requestedNanos = System.nanoTime();
    private final long grantedNanos;
    private final List<Waiter> waiters = new ArrayList<>();

    /** Acquires the lock. Blocks until it is granted. */
    HeldLockChecker(CrashWorkload load, LockClient client, String name, LockOptions options)
            throws InterruptedException {
        this.load = load;
        lock = client.lock(name, options);
        lease = lock.acquire();
        grantedNanos = System.nanoTime();
        lease.onLost(reason -> load.lost(name, reason));
    }

    /** Adds a waiter. Blocks until the waiter is queued. */
    void addWaiter(RemoteAdmin admin) throws IOException, InterruptedException {
        long requestedNanos = System.nanoTime();
        CompletableFuture<Lease> waiting = lock.acquireAsync();
        while (admin.lock(lock.name()).map(report -> report.lock().waiting()).orElse(0) <= waiters.size()) {
            if (waiting.isDone() || !lease.isValid()) {
                throw new IOException("the session for '" + lock.name() + "' has ended");
            }
            Thread.sleep(1);
        }
        waiters.add(new Waiter(waiting, requestedNanos, System.nanoTime()));
    }

    /**
     * Checks that no other client was granted the lock while its holder had a valid lease. Then releases the lock, and checks that the
     * waiters get it.
     *
     * @param contender a client that was opened after the fault
     * @param mustLive returns whether the fault was too short to end a lease
     */
    void check(LockClient contender, BooleanSupplier mustLive) throws IOException, InterruptedException {
        Optional<Lease> taken = Retrier.PLAIN.get("an answer", contender.lock(lock.name())::tryAcquire);
        boolean granted = taken.isPresent()
                || waiters.stream().anyMatch(waiter -> waiter.lease().isDone());
        long now = System.nanoTime();
        boolean valid = lease.isValid();
        if (granted && valid) {
            load.violation(
                    "S12: '" + lock.name() + "' was granted to another client while its holder had a valid lease");
        }
        taken.ifPresent(Lease::close);
        load.add(new Grant(
                lock.name(),
                1,
                1,
                lease.token().value(),
                requestedNanos,
                grantedNanos,
                grantedNanos,
                valid ? now : grantedNanos));
        lease.close();
        for (Waiter waiter : waiters) {
            checkGranted(waiter, mustLive);
        }
    }

    private void checkGranted(Waiter waiter, BooleanSupplier mustLive) throws InterruptedException {
        try (Lease next = waiter.lease().get(Retrier.TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
            long granted = System.nanoTime();
            load.add(new Grant(
                    lock.name(),
                    1,
                    1,
                    next.token().value(),
                    waiter.requestedNanos(),
                    waiter.queuedNanos(),
                    granted,
                    next.isValid() ? System.nanoTime() : granted));
        } catch (ExecutionException failed) {
            if (mustLive.getAsBoolean() || !(failed.getCause() instanceof ClavigerException)) {
                load.violation("L1: a waiter for '" + lock.name() + "' failed: " + failed.getCause());
            }
        } catch (TimeoutException late) {
            load.violation("L1: '" + lock.name() + "' is free, but its waiter got nothing for "
                    + Retrier.TIMEOUT_SECONDS + " s");
        }
    }
}
