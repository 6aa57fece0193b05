package io.claviger.internal.holds;

import io.claviger.ClavigerException;
import io.claviger.Lease;
import io.claviger.LeaseLostException;
import io.claviger.LossReason;
import io.claviger.RejectedException;
import io.claviger.backend.UserCallbacks;
import io.claviger.spi.LockBackend;
import io.claviger.spi.TimeSource;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * A lock that a transaction keeps by a hand-off to itself. MySQL renews only a limited number of grants, but an import can
 * lock any number of rows. A parked grant stays taken without heartbeats, and is only parked anew from time to time.
 */
final class ParkedHold extends ThreadHold {
    /** The locks of a crashed process stay taken for this long. A shorter time would cost more commits. */
    private static final Duration PARK_TIME = Duration.ofMinutes(5);

    private static final int RENEWALS_PER_PARK_TIME = 3;

    private final LockTarget lock;
    private final LockBackend backend;
    private final CompletableFuture<Void> end;

    /** Empty if the lock is lost or adopted. Guarded by this, like the fields below. */
    private Optional<String> ticket = Optional.empty();

    private long parkedNanos;
    private TimeSource.Timer renewal = () -> {};

    private ParkedHold(SharedLease shared, LockBackend backend, CompletableFuture<Void> end) {
        super(null, Optional.of(shared.target()), shared.lease(), /* isKept= */ true);
        this.lock = shared.target();
        this.backend = backend;
        this.end = end;
    }

    /** Parks a lease until a transaction has ended. If that fails, so does the commit. */
    static void park(SharedLease shared, LockBackend backend, CompletableFuture<Void> end) {
        ParkedHold hold = new ParkedHold(shared, backend, end);
        hold.add();
        end.thenRun(hold::release);
        hold.park(shared.lease());
    }

    private synchronized void park(Lease lease) {
        parkedNanos = backend.time().nanoTime();
        try {
            ticket = Optional.of(lease.handOff(PARK_TIME));
            scheduleRenewal();
        } catch (ClavigerException _) {
            ticket = Optional.empty();
        }
    }

    private synchronized void scheduleRenewal() {
        renewal = backend.time()
                .schedule(
                        () -> UserCallbacks.run(backend.executor(), this::renew),
                        PARK_TIME.toNanos() / RENEWALS_PER_PARK_TIME);
    }

    private synchronized void renew() {
        try {
            unpark().ifPresent(this::park);
        } catch (RejectedException _) {
            ticket = Optional.empty();
        } catch (ClavigerException _) {
            scheduleRenewal();
        }
    }

    private synchronized Optional<Lease> unpark() {
        Optional<Lease> adopted = ticket.map(text -> UserCallbacks.join(backend.adopt(text)));
        ticket = Optional.empty();
        renewal.cancel();
        return adopted;
    }

    private synchronized void release() {
        remove();
        try {
            unpark().ifPresent(Lease::close);
        } catch (ClavigerException _) {
            // The hand-off ends by itself.
            ticket = Optional.empty();
        }
    }

    /** Turns a parked lock of this thread into a {@link TransactionHold}, so that a request can share it. */
    static void adopt(LockTarget requested) {
        for (ParkedHold hold :
                ThreadHolds.find(requested, ParkedHold.class, each -> each.lock.isOfSameLock(requested))) {
            Lease adopted = hold.unpark().orElseThrow(hold::lost);
            hold.remove();
            TransactionHold.takeOver(new SharedLease(adopted, hold.lock), hold.end);
        }
    }

    /** A fence has stored the token of this lock while its code ran. */
    @Override
    public boolean isCurrent() {
        return false;
    }

    @Override
    public synchronized void beforeCommit(boolean isReadOnly) {
        if (ticket.isEmpty() || backend.time().nanoTime() - parkedNanos >= PARK_TIME.toNanos()) {
            throw lost();
        }
    }

    private LeaseLostException lost() {
        return new LeaseLostException(lock.name(), LossReason.EXPIRED);
    }
}
