package io.claviger.shedlock;

import io.claviger.Capability;
import io.claviger.FencingToken;
import io.claviger.Holder;
import io.claviger.Lease;
import io.claviger.LockChange;
import io.claviger.LockClient;
import io.claviger.Watch;
import io.claviger.backend.UserCallbacks;
import io.claviger.internal.holds.AcquiredLeases;
import io.claviger.internal.holds.TransactionLease;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Watches a lock that was released under its running job, so that the job can take it back if no other holder has had it
 * since. Most jobs that outlast {@code lockAtMostFor} end before their next start, and do no harm.
 */
final class SuccessorWatch {
    /** How long a job waits until the watch shows its own new grant. */
    private static final long WATCH_TIMEOUT_SECONDS = 10;

    private final LockClient client;
    private final Lease released;
    private final AtomicBoolean hasSnapshot = new AtomicBoolean();

    /** The token of the first later holder; empty if that cannot be known. */
    private final CompletableFuture<Optional<FencingToken>> successor = new CompletableFuture<>();

    private SuccessorWatch(LockClient client, Lease released) {
        this.client = client;
        this.released = released;
    }

    /** Releases a lease without blocking, and watches its lock. */
    static SuccessorWatch release(LockClient client, Lease lease) {
        SuccessorWatch next = new SuccessorWatch(client, lease);
        try {
            Watch watch = client.watch(lease.name(), next::changed);
            watch.ended().whenComplete((closed, failure) -> next.close());
            next.successor.thenRun(watch::close);
        } finally {
            lease.releaseAsync().whenComplete((done, failure) -> {
                if (failure != null) {
                    next.close();
                }
            });
        }
        return next;
    }

    private void changed(LockChange change) {
        switch (change) {
            case LockChange.Granted granted -> saw(granted.holder());
            case LockChange.Snapshot snapshot -> {
                if (hasSnapshot.getAndSet(true) && client.capabilities().contains(Capability.PUSHED_CHANGES)) {
                    // The watch has missed changes.
                    close();
                }
                snapshot.holders(released.name()).forEach(this::saw);
            }
            case LockChange.Ended _ -> {}
        }
    }

    private void saw(Holder holder) {
        if (!holder.hasToken()) {
            close();
        } else if (holder.token().isNewerThan(released.token())) {
            successor.complete(Optional.of(holder.token()));
        }
    }

    /** Takes the lock again, and returns empty if another holder may have had it. <b>Blocks</b> until that is known. */
    Optional<Lease> takeBack() {
        if (successor.isDone()) {
            return Optional.empty();
        }
        UserCallbacks.join(released.releaseAsync());
        Optional<Lease> granted = TransactionLease.plain(client.lock(released.name())::tryAcquire);
        if (granted.isPresent()) {
            AcquiredLeases.forget(granted.get());
            successor.completeOnTimeout(Optional.empty(), WATCH_TIMEOUT_SECONDS, TimeUnit.SECONDS);
            if (UserCallbacks.join(successor)
                    .filter(token -> token.equals(granted.get().token()))
                    .isPresent()) {
                return granted;
            }
            granted.get().closeUnused();
        }
        close();
        return Optional.empty();
    }

    void close() {
        successor.complete(Optional.empty());
    }
}
