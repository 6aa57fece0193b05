package io.claviger.dynamodb.locks;

import io.claviger.IndeterminateException;
import io.claviger.LockOptions;
import io.claviger.LockOptions.Renewal;
import io.claviger.LossReason;
import io.claviger.dynamodb.items.DynamoLockClaim;
import io.claviger.dynamodb.items.GrantReference;
import io.claviger.dynamodb.locks.Returned.End;
import io.claviger.spi.AcquireRequest;
import io.claviger.spi.BackendLease;
import io.claviger.spi.Grant;
import io.claviger.spi.SendTime;
import io.claviger.spi.Validity;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A grant that this client holds in the table. It becomes a lease when its caller gets it.
 *
 * <p><b>Threads.</b> Requests to the table run on the client's {@link Loop}. The methods of {@link Grant} are
 * thread-safe.
 */
public final class DynamoGrant implements Grant {
    /** A release that waits for guarded writes keeps the rest of the validity, divided by this, for itself. */
    private static final long RELEASE_PART = 4;

    private final LockQueue queue;
    private final DynamoBackend backend;
    private final LockOptions options;
    private final Renewer renewer;
    private final CounterKeeper counter;
    private volatile DynamoLockClaim claim;
    private volatile Validity validity;
    private volatile boolean renewingStopped;

    /** The caller's lease; null until the caller gets it. */
    private volatile @Nullable BackendLease lease;

    /** This field and the next two are used on the loop only. */
    private long token;

    private @Nullable CompletableFuture<End> back;
    private String parkingFailure = "";

    /**
     * Creates a grant.
     *
     * @param sent the time at which the granting write was sent
     */
    DynamoGrant(LockQueue queue, AcquireRequest asked, DynamoLockClaim claim, long token, SendTime sent) {
        this.queue = queue;
        this.backend = queue.backend();
        this.options = asked.options();
        this.claim = claim;
        this.token = token;
        this.validity = new Validity(sent, claim.leaseNanos());
        this.renewer = new Renewer(this, queue, claim.slot(), claim.version());
        this.counter = new CounterKeeper(backend, this, sent, claim.leaseNanos());
    }

    /** Returns the caller's lease, and starts its renewals and the watch on its deadline. Called on the loop. */
    BackendLease begin() {
        BackendLease begun = new BackendLease(backend, this, name(), token, permits() == capacity());
        lease = begun;
        backend.remember(this);
        renewer.schedule();
        begun.watch();
        return begun;
    }

    String name() {
        return queue.name();
    }

    int permits() {
        return claim.permits();
    }

    int capacity() {
        return claim.capacity();
    }

    /** Returns the grant as it was first written, but with the newest length of its lease. */
    DynamoLockClaim claim() {
        return claim;
    }

    /** Sets the token that was allocated for this grant. */
    void number(long drawn) {
        token = drawn;
    }

    /** Returns the slot of the grant, with every version that it may have in the table. Called on the loop. */
    GrantReference holding() {
        return renewer.holding();
    }

    /** Returns whether the caller has the lease and it has not ended. */
    boolean isHeld() {
        BackendLease held = lease;
        return held != null && held.isHeld();
    }

    /** Like {@link #isHeld()}, but also ends the lease if its time has passed. */
    boolean isValid() {
        BackendLease held = lease;
        return held != null && held.isValid();
    }

    boolean isAutomatic() {
        return options.renewal() == Renewal.AUTOMATIC && !renewingStopped;
    }

    /** Stops the automatic renewal. From now on only the holder renews the lease. */
    public void stopRenewing() {
        renewingStopped = true;
        backend.onLoop(renewer::schedule);
    }

    long elapsedNanos() {
        return validity.since().elapsedNanos(backend.time());
    }

    // ------------------------------------------------------------------------------------------ renewal

    @Override
    public long leaseNanos() {
        return claim.leaseNanos();
    }

    @Override
    public long leftNanos() {
        return validity.leftNanos(backend.time());
    }

    @Override
    public void checkLease(Duration length) {
        DynamoLockClaim.checkLease(length);
    }

    @Override
    public CompletableFuture<Boolean> renew(long newNanos) {
        CompletableFuture<Boolean> done = new CompletableFuture<>();
        backend.onLoop(() -> {
            if (newNanos != 0) {
                claim = claim.withLease(newNanos);
            }
            renewer.renew(done);
        });
        return done;
    }

    /** Notes that a renewal is being sent. If it shortens the lease, it counts even without a response. Called on the loop. */
    void renewing(Validity next) {
        BackendLease held = lease;
        if (held != null && next.leftNanos(backend.time()) < leftNanos()) {
            validity = next;
            held.watch();
        }
    }

    /** Restarts the lease after a confirmed renewal. Called on the loop. */
    void renewed(Validity confirmed) {
        validity = confirmed;
        counter.keep();
    }

    @Override
    public Optional<String> renewalFailure() {
        return renewer.failure();
    }

    // ------------------------------------------------------------------------------------------ guarded writes

    /** Accepts a write of a record under this grant, and returns at once; see {@link GuardedWrites}. */
    public <T> CompletableFuture<T> guardedWrite(Function<GuardedWrites.Turn, CompletableFuture<T>> write) {
        return backend.guardedWrite(name(), write);
    }

    /** Returns whether accepted writes may still be sent. That is also so while a release waits for them. Called on the loop. */
    public boolean mayBeHeld() {
        return back == null && leftNanos() > 0;
    }

    /** Whether guarded writes must wait, because this grant is being renewed or parked. Called on the loop. */
    boolean goesBeforeWrites() {
        return back != null || renewer.isDue();
    }

    /** Runs a task on the loop when the accepted writes have ended, but early enough for a release within the lease. */
    private void afterWrites(Runnable task) {
        backend.onLoop(() -> {
            long left = back == null ? leftNanos() : 0;
            long reserve = Math.min(left / RELEASE_PART, backend.callNanos(leaseNanos()));
            if (left > 0) {
                backend.after(queue.writes().allEnded(), left - reserve, task);
            } else {
                task.run();
            }
        });
    }

    // ------------------------------------------------------------------------------------------ losses

    @Override
    public LossReason overdueReason() {
        if (!isAutomatic()) {
            return LossReason.EXPIRED;
        }
        // Renewals were due much earlier. If the wall clock ran ahead this far, the machine was suspended.
        if (validity.since().hasSlept(backend.time(), leaseNanos() / 2)) {
            return LossReason.SUSPENDED;
        }
        return renewer.isInTrouble() ? LossReason.SERVER_UNREACHABLE : LossReason.EXPIRED;
    }

    /** If only the validity has ended, the grant is still in the table. It is given back when the rest of the lease has passed too. */
    @Override
    public void ended(boolean overdue) {
        // No more renewals are due, so the writes that wait for one can go on.
        backend.onLoop(queue.writes()::advance);
        if (overdue) {
            backend.onLoop(() -> {
                renewer.tellAll();
                backend.onLoopAfter(() -> giveBack(0, false), Math.max(0, leaseNanos() - elapsedNanos()));
            });
        }
    }

    /** Ends the lease, since the grant is no longer in the table. Called on the loop. */
    void gone(LossReason reason) {
        lose(reason);
        renewer.stop();
        backend.forget(this);
        back = CompletableFuture.completedFuture(End.WAS_LOST);
        queue.drop(this);
    }

    /** Tells the holder that the client is closed. The grant is released afterwards. */
    void clientClosed() {
        lose(LossReason.CLIENT_CLOSED);
    }

    private void lose(LossReason reason) {
        BackendLease held = lease;
        if (held != null) {
            held.lose(reason);
        }
    }

    // ------------------------------------------------------------------------------------------ release and hand-off

    /** Returns the first version of the grant. If the name has several permits, the last characters are the grant's slot. */
    @Override
    public String key() {
        return claim.version();
    }

    @Override
    public boolean isOnLoop() {
        return backend.isOnLoop();
    }

    @Override
    public CompletableFuture<Boolean> release(boolean unused, Optional<LossReason> lost) {
        CompletableFuture<Boolean> done = new CompletableFuture<>();
        afterWrites(() -> giveBack(Math.max(0, leftNanos()), unused).thenAccept(end -> {
            if (end == End.UNKNOWN) {
                done.completeExceptionally(unconfirmed("released"));
            } else {
                done.complete(end == End.GONE);
            }
        }));
        return done;
    }

    /**
     * Gives the grant back for the holder or the closing client. Called on the loop. A second call does nothing, unless
     * it ends a minimum time that still runs.
     *
     * @param oursForNanos how long no other client can have taken the grant away
     * @param unused whether the holder did nothing under the lock. Then the minimum time does not count, even if the
     *     lease has ended
     */
    CompletableFuture<End> giveBack(long oursForNanos, boolean unused) {
        boolean lasts = claim.takenUntilMillis() > backend.time().wallMillis();
        CompletableFuture<End> known = back;
        if (known == null || (unused && lasts)) {
            renewer.stop();
            backend.forget(this);
            known = lasts && !unused
                    ? park(claim.ended(backend.random().version()), backend.patienceNanos(leaseNanos()))
                    : queue.giveBack(this, oursForNanos).done;
            back = known;
        }
        return known;
    }

    /** Leaves the grant in the table, without a holder. */
    private CompletableFuture<End> park(DynamoLockClaim parked, long patienceNanos) {
        HandOffWriter parking = new HandOffWriter(this, queue, parked, patienceNanos);
        renewer.alsoKnownAs(parked.version());
        return parking.begin().whenComplete((end, never) -> parkingFailure = parking.failure());
    }

    @Override
    public CompletableFuture<Optional<String>> handOff(Duration adoptable) {
        CompletableFuture<Optional<String>> outcome = new CompletableFuture<>();
        afterWrites(() -> parkFor(adoptable, outcome));
        return outcome;
    }

    private void parkFor(Duration adoptable, CompletableFuture<Optional<String>> outcome) {
        renewer.stop();
        renewer.tellAll();
        backend.forget(this);
        back = CompletableFuture.completedFuture(End.GONE);
        // Retry only while no other client can have taken the grant away.
        long patience = Math.min(backend.patienceNanos(leaseNanos()), leftNanos());
        DynamoLockClaim parked = backend.timed(claim.handedOff(backend.random().version(), adoptable.toNanos()), patience);
        park(parked, patience).thenAccept(end -> {
            if (end == End.GONE) {
                outcome.complete(Optional.of(backend.layout().handOffText(name(), parked.version(), options)));
            } else if (end == End.WAS_LOST) {
                outcome.complete(Optional.empty());
            } else {
                // The caller never gets the hand-off text, so no process could adopt the grant.
                back = null;
                giveBack(0, false);
                outcome.completeExceptionally(unconfirmed("handed off"));
            }
        });
    }

    private IndeterminateException unconfirmed(String what) {
        String why = parkingFailure.isEmpty() ? queue.trouble() : parkingFailure;
        return new IndeterminateException("the lease on '" + name() + "' was perhaps " + what
                + ": the table did not confirm it; if not, it ends by itself" + (why.isEmpty() ? "" : ": " + why));
    }
}
