package io.claviger.dynamodb.locks;

import io.claviger.ClavigerException;
import io.claviger.IndeterminateException;
import io.claviger.RejectedException;
import io.claviger.UnavailableException;
import io.claviger.backend.EngineErrorTranslator;
import io.claviger.dynamodb.items.DynamoLockClaim;
import io.claviger.dynamodb.items.GrantReference;
import io.claviger.dynamodb.items.DynamoOutcome;
import io.claviger.dynamodb.items.StoredGrant;
import io.claviger.dynamodb.items.LockItemView;
import io.claviger.dynamodb.items.ConditionalItemWrite;
import io.claviger.dynamodb.locks.ReturnedGrants.Cause;
import io.claviger.engine.Event;
import io.claviger.engine.Limits;
import io.claviger.engine.Rejection;
import io.claviger.internal.Durations;
import io.claviger.spi.SendTime;
import io.claviger.spi.TimeSource;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * One client's queue for one name, with the waiting requests, the leases, and the last known state of the item. Used on
 * the client's {@link Loop} only.
 *
 * <p><b>Requests.</b> All waiters of a client share one request to the table. It is for the oldest waiter. If other
 * clients keep the oldest waiting, it can be for a smaller request that fits. When the client gives back a lease, the
 * same write grants the lock to the oldest waiter.
 *
 * <p><b>Polling.</b> The first request for a waiter is a write. If the table refuses it, the response shows the current
 * holders. From then on the client only reads. It writes again when a write can succeed: when permits are free, or when
 * a grant may be taken away (see {@link LeaseObserver}).
 */
final class LockQueue {
    /** How many requests to the table a try may take while it loses races for free permits. */
    private static final int MAX_TRIES = 10;

    private final DynamoBackend backend;
    private final String name;
    private final PollSchedule polls;
    private final LeaseObserver observed;
    private final Set<DynamoRequest> waiting = new LinkedHashSet<>();
    private final List<DynamoGrant> held = new ArrayList<>();
    private final ReturnedGrants returned = new ReturnedGrants();
    private final List<CompletableFuture<Void>> whenQuiet = new ArrayList<>();
    private final Exchange table;
    private final GuardedWrites writes;
    private int drawing;
    private int adopting;

    /** Whether the next request waits because too many others are under way. */
    private boolean waitsForLimit;

    private boolean countsInLimit;

    private TimeSource.@Nullable Timer timer;

    LockQueue(DynamoBackend backend, String name) {
        this.backend = backend;
        this.name = name;
        this.observed = new LeaseObserver(backend.time(), backend.service());
        this.polls = new PollSchedule(backend.settings().requestsPerSecond(), backend.random(), now());
        this.table = new Exchange(backend, name, observed, returned, polls, this::failed, this::answered);
        this.writes = new GuardedWrites(name, backend::onLoop, this::goesBeforeWrites, this::pump);
    }

    String name() {
        return name;
    }

    DynamoBackend backend() {
        return backend;
    }

    GuardedWrites writes() {
        return writes;
    }

    private boolean goesBeforeWrites() {
        return !returned.isEmpty() || held.stream().anyMatch(DynamoGrant::goesBeforeWrites);
    }

    /** Returns why the last request failed; empty = it succeeded. */
    String trouble() {
        return table.trouble();
    }

    /** Whether the queue can be dropped. Only the last known state of the item would be lost. */
    boolean isIdle() {
        return !table.isBusy()
                && waiting.isEmpty()
                && held.isEmpty()
                && returned.isEmpty()
                && adopting == 0
                && writes.isEmpty();
    }

    /** Returns a future that completes when no request is under way and all leases are given back. */
    CompletableFuture<Void> quiet() {
        CompletableFuture<Void> done = new CompletableFuture<>();
        whenQuiet.add(done);
        pump();
        return done;
    }

    // ------------------------------------------------------------------------------------------ requests and leases

    void ask(DynamoRequest request) {
        if (waiting.size() >= Limits.MAX_WAITERS_PER_NAME) {
            request.fail(new RejectedException("'" + name + "' has " + Limits.MAX_WAITERS_PER_NAME
                    + " waiters in this client, which is the limit; try again later"));
            return;
        }
        if (waiting.isEmpty()) {
            polls.restart();
        }
        table.leaseIs(request.leaseNanos);
        request.born = table.operations();
        request.sinceNanos = now();
        waiting.add(request);
        limit(request);
        pump();
    }

    /**
     * Starts the timer that ends the waiting. A try does not wait for the lock. But if too many requests
     * are under way, it waits for as long as one call may take.
     */
    private void limit(DynamoRequest request) {
        Optional<Long> limit =
                request.isTry() ? Optional.of(backend.callNanos(request.leaseNanos)) : request.waitLimitNanos();
        limit.ifPresent(nanos -> request.setLimit(backend.onLoopAfter(() -> limitPassed(request), nanos)));
    }

    private void limitPassed(DynamoRequest request) {
        if (request.isTry() && !waitsForLimit && waiting.contains(request)) {
            limit(request);
            return;
        }
        if (waiting.remove(request)) {
            String trouble = waitsForLimit
                    ? "too many requests of this client are unanswered"
                    : request.wasted.isEmpty() ? table.trouble() : request.wasted;
            if (trouble.isEmpty()) {
                request.refuse();
            } else {
                request.fail(unavailable(trouble));
            }
            pump();
        }
    }

    /** Removes a request that its caller has cancelled. If it is granted at the same time, the grant goes to the next waiter or back. */
    void withdraw(DynamoRequest request) {
        waiting.remove(request);
        request.refuse();
        pump();
    }

    /** Fails all waiting requests. */
    void failAll(ClavigerException why) {
        List<DynamoRequest> all = List.copyOf(waiting);
        waiting.clear();
        all.forEach(request -> request.fail(why));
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
     * Gives a grant back, or passes it on to the next waiter of this client. Its minimum time no longer counts.
     *
     * @param oursForNanos how long no other client can have taken the grant away
     */
    Returned giveBack(DynamoGrant lease, long oursForNanos) {
        held.remove(lease);
        table.leaseIs(lease.leaseNanos());
        Returned back = new Returned(
                lease.holding(),
                now() + oursForNanos,
                now() + backend.patienceNanos(lease.leaseNanos()),
                table.operations());
        returned.add(back);
        pump();
        return back;
    }

    void renewed(String slot, String version) {
        observed.renewed(slot, version, now());
    }

    // ------------------------------------------------------------------------------------------ the next step

    /** Does everything that can be done now, and starts a timer for the next step. */
    void pump() {
        waitsForLimit = false;
        if (!table.isBusy()) {
            stopTimer();
        }
        advance();
        if (!waitsForLimit) {
            backend.limit().forget(this);
        }
        writes.advance();
    }

    private void advance() {
        while (!table.isBusy() && !waitsForLimit) {
            long now = now();
            returned.giveUp(now);
            DynamoRequest eldest = waiting.isEmpty() ? null : waiting.iterator().next();
            if (eldest == null || mustRest(eldest, now)) {
                rest(eldest != null, now);
                return;
            }
            DynamoRequest head = decide(eldest, now).letsOthersPass() ? fitting(eldest, now) : eldest;
            AcquireDecision decision = decide(head, now);
            switch (decision.next(table.hasAnsweredSince(head.born))) {
                case ACQUIRE -> whenAllowed(() -> ask(head, decision.removable()));
                case READ -> whenAllowed(() -> look(head));
                case REMOVE_EXPIRED -> whenAllowed(() -> sweep(head, decision.removable()));
                case REJECT_CAPACITY -> reject(head, otherCapacity(head));
                case REJECT_OVERLOAD -> reject(head, decision.overload().orElseThrow());
                case REJECT_FOREIGN -> reject(head, backend.layout().externalItemMessage(name));
                case WAIT -> {
                    if (!waitForMore(decision, now)) {
                        return;
                    }
                }
            }
        }
    }

    private AcquireDecision decide(DynamoRequest request, long now) {
        return new AcquireDecision(request, backend.settings().label(), observed, held, returned, polls, now);
    }

    /** Returns the oldest request for which there is room now, or the given one if there is none. */
    private DynamoRequest fitting(DynamoRequest otherwise, long now) {
        return waiting.stream()
                .filter(request -> !request.drawing && decide(request, now).isFitting())
                .findFirst()
                .orElse(otherwise);
    }

    /** Sends a request, or waits if too many are under way. A request that also gives a grant back never waits. */
    private void whenAllowed(Runnable request) {
        countsInLimit = returned.isEmpty() && backend.limit().tryStart(this);
        if (countsInLimit || !returned.isEmpty()) {
            request.run();
        } else {
            waitsForLimit = true;
        }
    }

    /**
     * Refuses all tries, or else schedules the next step. Returns whether the queue has changed, so that the caller
     * must check it again.
     */
    private boolean waitForMore(AcquireDecision decision, long now) {
        // A try must not wait, not even behind an older request.
        List<DynamoRequest> tries = waiting.stream()
                .filter(request -> request.isTry() && !request.drawing)
                .toList();
        if (!tries.isEmpty()) {
            tries.forEach(request -> {
                waiting.remove(request);
                request.refuse();
            });
            return true;
        }
        if (polls.pauseLeftNanos(now) > 0) {
            wakeAfter(polls.pauseLeftNanos(now));
        } else if (!returned.isEmpty()) {
            table.giveBack();
        } else if (polls.restLeftNanos(now) > 0) {
            wakeAfter(polls.restLeftNanos(now));
        } else {
            wakeAfter(decision.isBlockedByOwn() ? decision.patienceLeftNanos() : decision.waitNanos());
        }
        return false;
    }

    /** Whether this client must release the lock now, so that other clients can get it. */
    private boolean mustRest(DynamoRequest head, long now) {
        return head.isForAll() && !returned.isEmpty() && polls.isTurnOver(now);
    }

    private void rest(boolean wanted, long now) {
        if (returned.isEmpty()) {
            if (drawing == 0 && adopting == 0 && held.isEmpty()) {
                whenQuiet.forEach(done -> done.complete(null));
                whenQuiet.clear();
            }
            backend.idle(this);
        } else if (polls.pauseLeftNanos(now) > 0) {
            wakeAfter(polls.pauseLeftNanos(now));
        } else {
            table.giveBack();
            polls.returned(wanted, now);
        }
    }

    private void reject(DynamoRequest head, String why) {
        reject(head, new RejectedException(why));
    }

    private void reject(DynamoRequest head, ClavigerException refusal) {
        waiting.remove(head);
        head.fail(refusal);
    }

    /** Returns the refusal that the engine would give. A table has no sessions, so the session is 0. */
    private static ClavigerException otherCapacity(DynamoRequest head) {
        return EngineErrorTranslator.of(head.asked, new Event.Rejected(0, Rejection.CAPACITY_MISMATCH));
    }

    private UnavailableException unavailable(String why) {
        return new UnavailableException("'" + name + "' could not be asked for: " + why);
    }

    // ------------------------------------------------------------------------------------------ requests to the table

    private void ask(DynamoRequest head, Batch taken) {
        boolean handOver = !returned.isEmpty();
        returned.sent(taken);
        SendTime sent = SendTime.now(backend.time());
        DynamoLockClaim claim = backend.claim(head);
        ConditionalItemWrite write = backend.layout().acquire(claim, observed.view(), taken.holdings());
        head.sent++;
        table.send(write, backend.callNanos(head.leaseNanos), (operation, outcome) -> {
            if (outcome instanceof DynamoOutcome.Failed failed) {
                askFailed(head, claim, failed, operation);
                return;
            }
            LockItemView view = table.viewAfter(outcome);
            // If a refusal shows this very claim, an earlier copy of the write has granted it.
            if (view.grantOf(claim).isPresent()) {
                granted(head, claim, sent, handOver, view, operation);
            } else {
                table.see(view, operation, Exchange.cause(outcome));
                overtaken(head);
            }
        });
    }

    /** Takes away some of the grants that block a request, when there are too many for one write. */
    private void sweep(DynamoRequest head, Batch taken) {
        table.release(taken, outcome -> {
            if (outcome instanceof DynamoOutcome.ConditionFailed) {
                head.sent++;
                overtaken(head);
            }
        });
    }

    private void granted(DynamoRequest head, DynamoLockClaim claim, SendTime sent, boolean handOver, LockItemView view, long operation) {
        // This write itself has removed the grants that it replaced.
        table.see(view, operation, Cause.WRITE);
        if (!handOver) {
            polls.beginTurn(now());
        }
        StoredGrant grant = view.grantOf(claim).orElseThrow();
        DynamoGrant lease = new DynamoGrant(this, head.asked, claim, grant.token(), sent);
        held.add(lease);
        if (backend.service().isTooEarly(claim)) {
            // Another client could take the grant away too soon, so the lock is requested again.
            giveBack(lease, Math.max(0, lease.leftNanos()));
            return;
        }
        Optional<String> tokens = backend.layout().counterKey(name);
        if (tokens.isPresent() && waiting.contains(head)) {
            head.drawing = true;
            drawing++;
            new TokenDraw(backend, lease, tokens.get(), why -> drawn(head, lease, why)).begin();
        } else {
            deliver(head, lease);
        }
    }

    private void drawn(DynamoRequest head, DynamoGrant lease, Optional<ClavigerException> why) {
        head.drawing = false;
        drawing--;
        if (why.isPresent() && (head.isTry() || why.get() instanceof RejectedException) && waiting.remove(head)) {
            head.fail(why.get());
        }
        if (why.isPresent()) {
            head.wasted = String.valueOf(why.get().getMessage());
            giveBack(lease, Math.max(0, lease.leftNanos()));
        } else {
            deliver(head, lease);
        }
        pump();
    }

    private void deliver(DynamoRequest head, DynamoGrant lease) {
        // If the response took more than half of the lease, the lock is requested again: the holder needs enough time.
        if (waiting.contains(head) && lease.leftNanos() > lease.leaseNanos() / 2) {
            waiting.remove(head);
            head.grant(lease.begin());
            return;
        }
        // One late grant may be due to a pause of this process.
        if (!head.wasted.isEmpty() && head.isTry() && waiting.remove(head)) {
            head.fail(unavailable(tooSlow(head)));
        }
        head.wasted = tooSlow(head);
        giveBack(lease, Math.max(0, lease.leftNanos()));
    }

    private static String tooSlow(DynamoRequest request) {
        return "the table needs more than half of the lease of "
                + Durations.format(Duration.ofNanos(request.leaseNanos)) + " for a grant; use a longer lease";
    }

    private void overtaken(DynamoRequest head) {
        head.overtaken++;
        head.wasted = "";
        if (head.isTry() && head.sent >= MAX_TRIES && waiting.remove(head)) {
            head.refuse();
        }
    }

    private void askFailed(DynamoRequest head, DynamoLockClaim claim, DynamoOutcome.Failed failed, long operation) {
        table.failed(failed);
        if (failed.effect() == DynamoOutcome.WriteEffect.PERHAPS_DONE) {
            // The grant may exist now or later, but no caller uses it. The next write replaces it.
            returned.add(new Returned(
                    new GrantReference(claim.slot(), List.of(claim.version())),
                    now(),
                    now() + backend.patienceNanos(claim.leaseNanos()),
                    operation));
        }
        head.conflicted = failed.cause() == DynamoOutcome.FailureCause.CONFLICT;
        boolean readsNext = head.conflicted && failed.effect() == DynamoOutcome.WriteEffect.NOT_DONE && head.sent < MAX_TRIES;
        if (head.isTry() && !readsNext && waiting.remove(head)) {
            head.fail(
                    failed.effect() == DynamoOutcome.WriteEffect.PERHAPS_DONE
                            ? new IndeterminateException("it is unknown whether '" + name
                                    + "' was granted; if it was, it is released: " + failed.message())
                            : unavailable(failed.message()));
        }
    }

    private void look(DynamoRequest head) {
        head.sent++;
        head.overtaken = 0;
        head.conflicted = false;
        table.read(failed -> {
            if (head.isTry() && waiting.remove(head)) {
                head.fail(unavailable(failed.message()));
            }
        });
    }

    /** Waiters fail only if the table refuses permanently: throttling passes, but a missing permission does not. */
    private void failed(DynamoOutcome.Failed why) {
        if (why.effect() == DynamoOutcome.WriteEffect.HOPELESS) {
            // Returned grants are kept: perhaps only the refused request was too long, and they can still be given
            // back.
            failAll(new RejectedException("'" + name + "' cannot be locked: " + why.message()));
        }
    }

    private void answered() {
        if (countsInLimit) {
            countsInLimit = false;
            backend.limit().finished();
        }
        pump();
    }

    private void wakeAfter(long nanos) {
        if (nanos != Long.MAX_VALUE) {
            timer = backend.onLoopAfter(this::pump, Math.max(0, nanos));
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
