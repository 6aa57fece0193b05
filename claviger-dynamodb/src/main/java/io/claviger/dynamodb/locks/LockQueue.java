package io.claviger.dynamodb.locks;

import io.claviger.ClavigerException;
import io.claviger.IndeterminateException;
import io.claviger.RejectedException;
import io.claviger.UnavailableException;
import io.claviger.backend.EngineErrorTranslator;
import io.claviger.dynamodb.items.ConditionalItemWrite;
import io.claviger.dynamodb.items.DynamoLockClaim;
import io.claviger.dynamodb.items.DynamoOutcome;
import io.claviger.dynamodb.items.GrantReference;
import io.claviger.dynamodb.items.LockItemView;
import io.claviger.dynamodb.items.StoredGrant;
import io.claviger.dynamodb.locks.PendingReleaseTracker.RemovalCause;
import io.claviger.engine.EngineLimits;
import io.claviger.engine.Event;
import io.claviger.engine.Rejection;
import io.claviger.internal.text.Durations;
import io.claviger.spi.SendTime;
import io.claviger.spi.TimeSource;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * One client's queue for one name, with the waiting requests, the leases, and the last known state of the item. Used on
 * the client's {@link BackendEventLoop} only.
 *
 * <p><b>Requests.</b> All waiters of a client share one request to the table. It is for the oldest waiter. If other
 * clients keep the oldest waiting, it can be for a smaller request that fits. When the client releases a lease, the
 * same write grants the lock to the oldest waiter.
 *
 * <p><b>Polling.</b> The first request for a waiter is a write. If the table refuses it, the response shows the current
 * holders. From then on the client only reads. It writes again when a write can succeed: when permits are free, or when
 * a grant may be removed (see {@link LeaseExpiryTracker}).
 */
final class LockQueue {
    /** How many requests to the table a try of a mutex may take while transactions use its item. */
    private static final int MAX_REQUESTS_PER_TRY = 10;

    /** How many it may take while it loses races for free permits. Each race has a winner, so this many hosts can start together. */
    private static final int MAX_RACES_PER_TRY = 50;

    /** Fewer late grants may be due to the start of the process, or to a short delay. */
    private static final int LATE_GRANTS_BEFORE_WARNING = 5;

    private final DynamoBackend backend;
    private final String name;
    private final CallScope scope;
    private final PollSchedule polls;
    private final LeaseExpiryTracker expiryTracker;
    private final Set<DynamoLockRequest> waiting = new LinkedHashSet<>();
    private final List<DynamoGrant> held = new ArrayList<>();
    private final PendingReleaseTracker releases = new PendingReleaseTracker();
    private final List<CompletableFuture<Void>> drainListeners = new ArrayList<>();
    private final LockItemRequestSender sender;
    private final GuardedWriteQueue writes;
    private int allocatingTokens;
    private int adopting;

    /** The last token that this queue has taken from a token counter; 0 = none. */
    private long lastAllocated;

    /** Whether the next request waits because too many others are in flight. */
    private boolean waitsForLimit;

    private boolean countsInLimit;

    private TimeSource.@Nullable Timer timer;

    LockQueue(DynamoBackend backend, String name) {
        this.backend = backend;
        this.name = name;
        this.scope = new CallScope(
                backend,
                why -> new IndeterminateException("the call for '" + name
                        + "' has perhaps taken effect; a grant without a holder ends with its lease: " + why),
                this::abandon);
        this.expiryTracker =
                new LeaseExpiryTracker(backend.time(), backend.serviceClock(), backend::waitsForLastWrites);
        this.polls = new PollSchedule(backend.settings().requestsPerSecond(), backend.random(), now());
        this.sender = new LockItemRequestSender(
                backend, scope, name, expiryTracker, releases, polls, this::failed, this::onRequestEnded);
        this.writes = new GuardedWriteQueue(name, scope::onLoop, this::blocksGuardedWrites, this::pump);
    }

    String name() {
        return name;
    }

    DynamoBackend backend() {
        return backend;
    }

    CallScope scope() {
        return scope;
    }

    GuardedWriteQueue writes() {
        return writes;
    }

    private boolean blocksGuardedWrites() {
        return !releases.isEmpty() || held.stream().anyMatch(DynamoGrant::blocksGuardedWrites);
    }

    /** Returns why the last request failed; empty = it succeeded. */
    String failureReason() {
        return sender.failureReason();
    }

    /** Whether the queue can be dropped. Only the last known state of the item would be lost. */
    boolean isIdle() {
        return !sender.isBusy()
                && waiting.isEmpty()
                && held.isEmpty()
                && releases.isEmpty()
                && adopting == 0
                && writes.isEmpty();
    }

    /** Returns a future that completes when no request is in flight and all leases are released. */
    CompletableFuture<Void> whenDrained() {
        CompletableFuture<Void> done = new CompletableFuture<>();
        drainListeners.add(done);
        pump();
        return done;
    }

    // ------------------------------------------------------------------------------------------ requests and leases

    void acquire(DynamoLockRequest request) {
        if (waiting.size() >= EngineLimits.MAX_WAITERS_PER_NAME) {
            request.fail(new RejectedException("'" + name + "' has " + EngineLimits.MAX_WAITERS_PER_NAME
                    + " waiters in this client, which is the limit; try again later"));
            return;
        }
        if (waiting.isEmpty()) {
            polls.restart();
            expiryTracker.restart(now());
        }
        sender.recordLease(request.leaseNanos);
        request.createdAtOperation = sender.operations();
        request.sinceNanos = now();
        waiting.add(request);
        startTimeout(request);
        pump();
    }

    /**
     * Starts the timer that ends the waiting. A try does not wait for the lock. But if too many requests
     * are in flight, it waits for as long as one call may take.
     */
    private void startTimeout(DynamoLockRequest request) {
        Optional<Long> limit =
                request.isTry() ? Optional.of(backend.callNanos(request.leaseNanos)) : request.waitLimitNanos();
        limit.ifPresent(nanos -> request.setTimeoutTimer(scope.onLoopAfter(() -> onTimeout(request), nanos)));
    }

    private void onTimeout(DynamoLockRequest request) {
        if (request.isTry() && !waitsForLimit && waiting.contains(request)) {
            startTimeout(request);
            return;
        }
        if (waiting.remove(request)) {
            String failureReason = timeoutFailure(request);
            if (failureReason.isEmpty()) {
                request.refuse();
            } else {
                request.fail(unavailable(failureReason));
            }
            pump();
        }
    }

    /** Returns the trouble that has kept a request from its lock until its timeout; empty = there was none. */
    private String timeoutFailure(DynamoLockRequest request) {
        if (waitsForLimit) {
            return "too many requests of this client are unanswered";
        }
        if (!request.unusedGrantReason.isEmpty()) {
            return request.unusedGrantReason;
        }
        FencingTokenAllocator allocator = request.tokenAllocator;
        return allocator == null ? sender.failureReason() : allocator.failureReason(sender.overdueNanos());
    }

    /**
     * Removes a request that its caller has cancelled. If it is granted at the same time, the grant goes to the next
     * waiter or is released.
     */
    void withdraw(DynamoLockRequest request) {
        waiting.remove(request);
        request.refuse();
        pump();
    }

    /** Fails all waiting requests. */
    void failAll(ClavigerException why) {
        List<DynamoLockRequest> all = List.copyOf(waiting);
        waiting.clear();
        all.forEach(request -> request.fail(why));
    }

    /**
     * Gives this queue up after one of its tasks has thrown. It still renews and releases its leases. For the next queue
     * of the name, they are like those of another client.
     */
    private void abandon(ClavigerException why) {
        backend.forget(this);
        failAll(why);
        releases.giveUpAll();
        waitsForLimit = false;
        backend.limiter().forget(this);
        leaveLimit();
    }

    /** Marks the name as in use while this client adopts a parked grant of it. */
    void adoptionBegins() {
        adopting++;
    }

    void adoptionEnds() {
        adopting--;
        pump();
    }

    /** Adds a lease that this client has adopted. */
    void add(DynamoGrant lease) {
        held.add(lease);
    }

    /** Removes a lease that has ended or was parked. */
    void drop(DynamoGrant lease) {
        held.remove(lease);
        pump();
    }

    /**
     * Releases a grant, or transfers it to the next waiter of this client. Its minimum hold time no longer counts.
     *
     * @param exclusiveNanos how long no other client can have removed the grant
     */
    PendingRelease release(DynamoGrant lease, long exclusiveNanos) {
        held.remove(lease);
        sender.recordLease(lease.leaseNanos());
        PendingRelease pending = new PendingRelease(
                PendingRelease.Source.HELD,
                lease.reference(),
                now() + exclusiveNanos,
                now() + backend.retryTimeoutNanos(lease.leaseNanos()),
                sender.operations());
        addRelease(pending);
        pump();
        return pending;
    }

    private void addRelease(PendingRelease pending) {
        pending.done.thenAccept(result -> {
            if (result == PendingRelease.ReleaseResult.UNKNOWN) {
                expiryTracker.abandon(pending.grantRef);
            }
        });
        releases.add(pending);
    }

    void renewed(String slot, String version) {
        expiryTracker.renewed(slot, version, now());
    }

    // ------------------------------------------------------------------------------------------ the next step

    /** Does everything that can be done now, and starts a timer for the next step. */
    void pump() {
        scope.run(this::step);
    }

    private void step() {
        waitsForLimit = false;
        if (!sender.isBusy()) {
            stopTimer();
        }
        advance();
        if (!waitsForLimit) {
            backend.limiter().forget(this);
        }
        writes.advance();
    }

    private void advance() {
        while (!sender.isBusy() && !waitsForLimit) {
            long now = now();
            releases.giveUp(now);
            DynamoLockRequest oldest =
                    waiting.isEmpty() ? null : waiting.iterator().next();
            if (oldest == null || mustYield(oldest, now)) {
                releaseOrIdle(oldest != null, now);
                return;
            }
            DynamoLockRequest head = decide(oldest, now).allowsBypass() ? firstFitting(oldest, now) : oldest;
            AcquireDecision decision = decide(head, now);
            switch (decision.next(sender.hasResponseSince(head.createdAtOperation))) {
                case ACQUIRE -> whenAllowed(() -> acquire(head, decision.removable()));
                case READ -> whenAllowed(() -> poll(head));
                case REMOVE_EXPIRED -> whenAllowed(() -> removeExpired(head, decision.removable()));
                case REJECT_CAPACITY -> reject(head, capacityMismatch(head));
                case REJECT_OVERLOAD -> reject(head, decision.overload().orElseThrow());
                case REJECT_EXTERNAL_ITEM -> reject(head, externalItemMessage());
                case WAIT -> {
                    if (!waitForMore(head, decision, now)) {
                        return;
                    }
                }
            }
        }
    }

    private AcquireDecision decide(DynamoLockRequest request, long now) {
        return new AcquireDecision(request, backend.settings().label(), expiryTracker, held, releases, polls, now);
    }

    /** Returns the oldest request for which there is room now, or the given one if there is none. */
    private DynamoLockRequest firstFitting(DynamoLockRequest otherwise, long now) {
        return waiting.stream()
                .filter(request ->
                        !request.isAllocatingToken() && decide(request, now).fitsNow())
                .findFirst()
                .orElse(otherwise);
    }

    /** Sends a request, or waits if too many are in flight. A request that also releases a grant never waits. */
    private void whenAllowed(Runnable request) {
        countsInLimit = releases.isEmpty() && backend.limiter().tryStart(this);
        if (countsInLimit || !releases.isEmpty()) {
            request.run();
        } else {
            waitsForLimit = true;
        }
    }

    /**
     * Refuses tries, or else schedules the next step. Returns whether the queue has changed, so that the caller
     * must check it again.
     */
    private boolean waitForMore(DynamoLockRequest head, AcquireDecision decision, long now) {
        if (head.isTry() && !head.isAllocatingToken()) {
            // Each later try gets its own decision: it may need fewer permits, or be newer than the response.
            waiting.remove(head);
            head.refuse();
            return true;
        }
        // A try must not wait, not even behind an older request.
        List<DynamoLockRequest> tries = waiting.stream()
                .filter(request -> request.isTry() && !request.isAllocatingToken())
                .toList();
        if (!tries.isEmpty()) {
            tries.forEach(request -> {
                waiting.remove(request);
                request.refuse();
            });
            return true;
        }
        if (polls.backoffLeftNanos(now) > 0) {
            wakeAfter(polls.backoffLeftNanos(now));
        } else if (!releases.isEmpty()) {
            sender.sendReleases();
        } else if (decision.yieldLeftNanos() > 0) {
            wakeAfter(decision.yieldLeftNanos());
        } else {
            wakeAfter(decision.isBlockedByOwn() ? decision.bypassDelayLeftNanos() : decision.waitNanos());
        }
        return false;
    }

    /** Whether this client must release the lock now, so that other clients can get it. */
    private boolean mustYield(DynamoLockRequest head, long now) {
        return head.isMutex() && releases.hasHeldGrant() && polls.isTimeSliceExpired(now);
    }

    private void releaseOrIdle(boolean hasWaiters, long now) {
        if (releases.isEmpty()) {
            if (allocatingTokens == 0 && adopting == 0 && held.isEmpty()) {
                drainListeners.forEach(done -> done.complete(null));
                drainListeners.clear();
            }
            backend.idle(this);
        } else if (polls.backoffLeftNanos(now) > 0) {
            wakeAfter(polls.backoffLeftNanos(now));
        } else {
            sender.sendReleases();
            polls.released(hasWaiters, now);
        }
    }

    private void reject(DynamoLockRequest head, String why) {
        reject(head, new RejectedException(why));
    }

    private void reject(DynamoLockRequest head, ClavigerException refusal) {
        waiting.remove(head);
        head.fail(refusal);
    }

    private String externalItemMessage() {
        return backend.layout().externalItemMessage(name, Objects.requireNonNull(expiryTracker.view()));
    }

    /** Returns the refusal that the engine would give. A table has no sessions, so the session is 0. */
    private static ClavigerException capacityMismatch(DynamoLockRequest head) {
        return EngineErrorTranslator.of(head.requested, new Event.Rejected(0, Rejection.CAPACITY_MISMATCH));
    }

    private UnavailableException unavailable(String why) {
        return new UnavailableException("'" + name + "' could not be asked for: " + why);
    }

    // ------------------------------------------------------------------------------------------ requests to the table

    private void acquire(DynamoLockRequest head, GrantRemovalBatch batch) {
        boolean handOver = !releases.isEmpty();
        releases.sent(batch);
        SendTime sent = SendTime.now(backend.time());
        DynamoLockClaim claim = backend.claim(head);
        ConditionalItemWrite write = backend.layout().acquire(claim, expiryTracker.view(), batch.holdings());
        head.sent++;
        sender.send(write, backend.callNanos(head.leaseNanos), (operation, outcome) -> {
            if (outcome instanceof DynamoOutcome.Failed failed) {
                onAcquireFailed(head, claim, failed, operation);
                return;
            }
            LockItemView view = sender.viewAfter(outcome);
            // If a refusal shows this very claim, an earlier copy of the write has granted it.
            if (view.grantOf(claim).isPresent()) {
                granted(head, claim, sent, handOver, view, operation);
            } else {
                sender.updateView(view, operation, LockItemRequestSender.cause(outcome));
                onLostRace(head);
            }
        });
    }

    /** Removes some of the grants that block a request, when there are too many for one write. */
    private void removeExpired(DynamoLockRequest head, GrantRemovalBatch batch) {
        sender.release(batch, outcome -> {
            if (outcome instanceof DynamoOutcome.ConditionFailed) {
                head.sent++;
                onLostRace(head);
            }
        });
    }

    private void granted(
            DynamoLockRequest head,
            DynamoLockClaim claim,
            SendTime sent,
            boolean handOver,
            LockItemView view,
            long operation) {
        // This write itself has removed the grants that it replaced.
        sender.updateView(view, operation, RemovalCause.WRITE);
        if (!handOver) {
            polls.beginTimeSlice(now());
        }
        StoredGrant grant = view.grantOf(claim).orElseThrow();
        DynamoGrant lease = new DynamoGrant(this, head.requested, claim, grant.token(), sent);
        held.add(lease);
        if (backend.serviceClock().isTooEarly(claim)) {
            // Another client could remove the grant too soon, so the lock is requested again.
            release(lease, Math.max(0, lease.leftNanos()));
            return;
        }
        Optional<String> counterKey = backend.layout().counterKey(name);
        if (counterKey.isPresent() && waiting.contains(head)) {
            allocatingTokens++;
            head.tokenAllocator = new FencingTokenAllocator(
                    backend, lease, claim, counterKey.get(), lastAllocated, why -> onTokenAllocated(head, lease, why));
            head.tokenAllocator.begin();
        } else {
            deliver(head, lease);
        }
    }

    private void onTokenAllocated(DynamoLockRequest head, DynamoGrant lease, Optional<ClavigerException> why) {
        head.tokenAllocator = null;
        allocatingTokens--;
        if (why.isPresent() && (head.isTry() || why.get() instanceof RejectedException) && waiting.remove(head)) {
            head.fail(why.get());
        }
        if (why.isPresent()) {
            head.unusedGrantReason = String.valueOf(why.get().getMessage());
            release(lease, Math.max(0, lease.leftNanos()));
        } else {
            lastAllocated = lease.token();
            deliver(head, lease);
        }
        pump();
    }

    private void deliver(DynamoLockRequest head, DynamoGrant lease) {
        // If the response took more than half of the lease, the lock is requested again: the holder needs enough time.
        if (waiting.contains(head) && lease.leftNanos() > lease.leaseNanos() / 2) {
            waiting.remove(head);
            head.grant(lease.begin());
            return;
        }
        // One late grant may be due to a pause of this process.
        if (!head.unusedGrantReason.isEmpty() && head.isTry() && waiting.remove(head)) {
            head.fail(unavailable(tooSlow(head)));
        }
        head.unusedGrantReason = tooSlow(head);
        if (++head.lateGrants >= LATE_GRANTS_BEFORE_WARNING && waiting.contains(head)) {
            backend.warnings().warn(tooSlow(head), "the request for '" + name + "' keeps waiting: " + tooSlow(head));
        }
        release(lease, Math.max(0, lease.leftNanos()));
    }

    private static String tooSlow(DynamoLockRequest request) {
        return "the table needs more than half of the lease of "
                + Durations.format(Duration.ofNanos(request.leaseNanos)) + " for a grant; use a longer lease";
    }

    private void onLostRace(DynamoLockRequest head) {
        head.lostRaces++;
        head.unusedGrantReason = "";
        if (head.isTry() && head.sent - 2 * head.sharedConflicts >= MAX_RACES_PER_TRY && waiting.remove(head)) {
            head.fail(unavailable("other clients have changed it before each of " + MAX_RACES_PER_TRY
                    + " writes; try again, or wait for it with a timeout"));
        }
    }

    private void onAcquireFailed(
            DynamoLockRequest head, DynamoLockClaim claim, DynamoOutcome.Failed failed, long operation) {
        sender.failed(failed);
        if (failed.effect() == DynamoOutcome.WriteEffect.PERHAPS_DONE) {
            // The grant may exist now or later, but no caller uses it. The next write replaces it.
            addRelease(new PendingRelease(
                    PendingRelease.Source.UNCONFIRMED_WRITE,
                    new GrantReference(claim.slot(), List.of(claim.version())),
                    now(),
                    now() + backend.retryTimeoutNanos(claim.leaseNanos()),
                    operation));
        }
        head.conflicted = failed.cause() == DynamoOutcome.FailureCause.CONFLICT;
        // Each caller of a pool sends a transaction, so conflicts on a shared item are as usual as races.
        head.sharedConflicts += head.conflicted && !head.isMutex() ? 1 : 0;
        boolean readsNext = head.conflicted
                && failed.effect() == DynamoOutcome.WriteEffect.NOT_DONE
                && (head.isMutex() ? head.sent < MAX_REQUESTS_PER_TRY : head.sharedConflicts < MAX_RACES_PER_TRY);
        if (head.isTry() && !readsNext && waiting.remove(head)) {
            head.fail(
                    failed.effect() == DynamoOutcome.WriteEffect.PERHAPS_DONE
                            ? new IndeterminateException("it is unknown whether '" + name
                                    + "' was granted; if it was, it is released: " + failed.message())
                            : unavailable(failed.message()));
        }
    }

    private void poll(DynamoLockRequest head) {
        head.sent++;
        head.lostRaces = 0;
        head.conflicted = false;
        sender.read(failed -> {
            if (head.isTry() && waiting.remove(head)) {
                head.fail(unavailable(failed.message()));
            }
        });
    }

    /** Waiters fail only if the table refuses permanently: throttling is transient, but a missing permission is not. */
    private void failed(DynamoOutcome.Failed why) {
        if (why.effect() == DynamoOutcome.WriteEffect.HOPELESS) {
            // Pending releases are kept: perhaps only the refused request was too long, and they can still succeed.
            failAll(new RejectedException("'" + name + "' cannot be locked: " + why.message()));
        } else if (why.cause() == DynamoOutcome.FailureCause.PERMANENT) {
            // A try fails with its own request, which says whether it was perhaps granted.
            waiting.stream()
                    .filter(request -> !request.isTry())
                    .toList()
                    .forEach(request -> reject(request, "'" + name + "' cannot be locked: " + why.message()));
        }
    }

    private void onRequestEnded() {
        leaveLimit();
        pump();
    }

    private void leaveLimit() {
        if (countsInLimit) {
            countsInLimit = false;
            backend.limiter().finished();
        }
    }

    private void wakeAfter(long nanos) {
        if (nanos != Long.MAX_VALUE) {
            timer = scope.onLoopAfter(this::pump, Math.max(0, nanos));
        }
    }

    private void stopTimer() {
        if (timer != null) {
            timer.cancel();
            timer = null;
        }
    }

    private long now() {
        return backend.time().nanoTime();
    }
}
