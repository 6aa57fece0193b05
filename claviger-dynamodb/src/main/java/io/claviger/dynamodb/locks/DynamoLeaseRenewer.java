package io.claviger.dynamodb.locks;

import io.claviger.LossReason;
import io.claviger.dynamodb.items.ConditionalItemWrite;
import io.claviger.dynamodb.items.DynamoLockClaim;
import io.claviger.dynamodb.items.DynamoOutcome;
import io.claviger.dynamodb.items.DynamoOutcome.FailureCause;
import io.claviger.dynamodb.items.GrantReference;
import io.claviger.dynamodb.items.LockItemView;
import io.claviger.spi.SendTime;
import io.claviger.spi.TimeSource;
import io.claviger.spi.Validity;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Renews a grant by giving it a new version each time, and keeps the versions that the grant may have. Used on the
 * client's {@link BackendEventLoop} only.
 *
 * <p>If the response to a renewal is lost, the grant may have the new version or not. So the renewer keeps every
 * unconfirmed version, and the next renewal or release accepts any of them. A release therefore need not wait for a
 * renewal that is in flight.
 */
final class DynamoLeaseRenewer {
    /**
     * After this many unconfirmed renewals, a read must succeed before the next one is sent. At most twice as
     * many versions are kept.
     */
    static final int MAX_UNCONFIRMED = 30;

    /** The time between two renewals is at most the lease divided by this. */
    private static final long PERIOD_DIVISOR = 3;

    /** The average number of renewals in the length of a lease; see {@link #periodNanos}. */
    static final double RENEWALS_PER_LEASE = PERIOD_DIVISOR / (1 - 0.5 / PERIOD_DIVISOR);

    /** Between two renewals lies at least the usual period divided by this, even if the last response was slow. */
    private static final long MIN_PERIOD_DIVISOR = 4;

    private static final long MAX_BACKOFF_DIVISOR = 8;

    /** A renewal waits for a guarded write that is in flight, for at most the timeout of a call divided by this. */
    private static final long WRITE_WAIT_DIVISOR = 4;

    private final DynamoGrant grant;
    private final LockQueue queue;
    private final DynamoBackend backend;
    private final String slot;
    private String version;
    private final List<String> unconfirmed = new ArrayList<>();
    private List<CompletableFuture<Boolean>> waitingCalls = new ArrayList<>();
    private TimeSource.@Nullable Timer timer;
    private TimeSource.@Nullable Timer retry;
    private volatile boolean inFlight;
    private volatile int failures;

    /** The last failure since a renewal was confirmed, and the last one that came with a response. */
    private DynamoOutcome.@Nullable Failed failure;

    private DynamoOutcome.@Nullable Failed lastErrorResponse;
    private boolean warned;
    private volatile @Nullable String failureText;

    DynamoLeaseRenewer(DynamoGrant grant, LockQueue queue, String slot, String version) {
        this.grant = grant;
        this.queue = queue;
        this.backend = queue.backend();
        this.slot = slot;
        this.version = version;
    }

    GrantReference reference() {
        List<String> versions = new ArrayList<>(unconfirmed);
        versions.add(version);
        return new GrantReference(slot, versions);
    }

    /** Adds a version that another write may have given the grant. */
    void addPossibleVersion(String other) {
        unconfirmed.add(other);
    }

    /** Whether the last renewal failed or is still pending. Thread-safe. */
    boolean isFailingOrPending() {
        return failures > 0 || inFlight;
    }

    /** Returns why the renewals fail; empty = the last one succeeded. Thread-safe. */
    Optional<String> failure() {
        return Optional.ofNullable(failureText);
    }

    /** Whether guarded writes must wait for a renewal. They need not if the table refuses it permanently. */
    boolean isDue() {
        return grant.isHeld() && isFailingOrPending() && (failure == null || failure.cause() != FailureCause.PERMANENT);
    }

    /** Renews the grant. The future completes when a renewal that was sent after this call is confirmed. */
    void renew(CompletableFuture<Boolean> call) {
        waitingCalls.add(call);
        renew();
    }

    /** Renews the grant, unless a renewal is in flight. */
    void renew() {
        if (!grant.isHeld()) {
            failWaitingCalls();
            return;
        }
        if (inFlight) {
            return;
        }
        inFlight = true;
        queue.scope().after(queue.writes().transactionEnded(), timeoutNanos() / WRITE_WAIT_DIVISOR, this::begin);
    }

    private void begin() {
        if (!grant.isHeld()) {
            inFlight = false;
            failWaitingCalls();
        } else if (unconfirmed.size() < MAX_UNCONFIRMED) {
            send();
        } else {
            queue.scope().read(queue.name(), timeoutNanos(), this::onRead);
        }
    }

    /** Continues after a read. With this many unconfirmed versions, a new one is sent only if the table responds. */
    private void onRead(DynamoOutcome outcome) {
        if (outcome instanceof DynamoOutcome.Success && grant.isHeld()) {
            send();
            return;
        }
        inFlight = false;
        if (outcome instanceof DynamoOutcome.Failed failed) {
            failed(failed);
        }
        if (grant.isHeld()) {
            retry();
        } else {
            failWaitingCalls();
        }
    }

    private void send() {
        SendTime sent = SendTime.now(backend.time());
        DynamoLockClaim next =
                backend.withLeaseEnd(grant.claim().renewed(backend.random().version()));
        ConditionalItemWrite write = backend.layout().renew(next, reference());
        grant.renewing(new Validity(sent, next.leaseNanos()));
        unconfirmed.add(next.version());
        if (unconfirmed.size() > 2 * MAX_UNCONFIRMED) {
            unconfirmed.remove(0);
        }
        List<CompletableFuture<Boolean>> coveredCalls = waitingCalls;
        waitingCalls = new ArrayList<>();
        queue.scope().write(write, timeoutNanos(), outcome -> onResponse(next, sent, coveredCalls, outcome));
    }

    private long timeoutNanos() {
        return Math.min(backend.callNanos(grant.leaseNanos()), Math.max(1, grant.leftNanos()));
    }

    private void onResponse(
            DynamoLockClaim next, SendTime sent, List<CompletableFuture<Boolean>> coveredCalls, DynamoOutcome outcome) {
        inFlight = false;
        if (outcome instanceof DynamoOutcome.Success || wasAppliedByCopy(outcome, next)) {
            renewed(next, sent, coveredCalls);
            return;
        }
        waitingCalls.addAll(0, coveredCalls);
        if (!grant.isHeld()) {
            failWaitingCalls();
        } else if (outcome instanceof DynamoOutcome.ConditionFailed refused) {
            refused(backend.layout().view(refused.item()));
        } else if (outcome instanceof DynamoOutcome.Failed failed) {
            if (failed.effect() != DynamoOutcome.WriteEffect.PERHAPS_DONE) {
                unconfirmed.remove(next.version());
            }
            failed(failed);
            retry();
        }
    }

    private void failed(DynamoOutcome.Failed why) {
        failure = why;
        if (why.cause() != FailureCause.NO_RESPONSE) {
            lastErrorResponse = why;
        }
        // The last renewal of a lease has little time, so its timeout must not hide an earlier response.
        failureText = lastErrorResponse == null || lastErrorResponse.equals(why)
                ? why.message()
                : lastErrorResponse.message() + "; after that, " + why.message();
        if (why.cause() == FailureCause.PERMANENT && !warned && grant.isHeld()) {
            warned = true;
            backend.warnings()
                    .warn(
                            why.message(),
                            "the lease on '" + queue.name()
                                    + "' cannot be renewed, and is lost unless access is restored soon: "
                                    + why.message());
        }
        queue.writes().advance();
    }

    private boolean wasAppliedByCopy(DynamoOutcome outcome, DynamoLockClaim next) {
        return outcome instanceof DynamoOutcome.ConditionFailed refused
                && backend.layout().view(refused.item()).grantOf(next).isPresent();
    }

    private void renewed(DynamoLockClaim confirmed, SendTime sent, List<CompletableFuture<Boolean>> coveredCalls) {
        version = confirmed.version();
        // Later renewals are still unconfirmed and may take effect.
        unconfirmed.subList(0, unconfirmed.indexOf(version) + 1).clear();
        failures = 0;
        failure = null;
        lastErrorResponse = null;
        failureText = null;
        warned = false;
        queue.renewed(slot, version);
        if (backend.serviceClock().isTooEarly(confirmed)) {
            // Another client could remove the grant too soon, so this renewal does not count.
            waitingCalls.addAll(0, coveredCalls);
            renew();
            return;
        }
        grant.renewed(new Validity(sent, confirmed.leaseNanos()));
        schedule();
        // A waiting write is sent before the next renewal, even if the holder renews all the time.
        queue.writes().advance();
        if (grant.isHeld()) {
            coveredCalls.forEach(call -> call.complete(true));
        } else {
            waitingCalls.addAll(coveredCalls);
            failWaitingCalls();
        }
        if (!waitingCalls.isEmpty()) {
            renew();
        }
    }

    /**
     * Ends the lease after a refused renewal, since another client has revoked or removed the grant. If the item still
     * has the grant, an earlier copy of a renewal has caused the refusal.
     */
    private void refused(LockItemView view) {
        if (view.has(reference())) {
            retry();
            return;
        }
        if (view.has(reference().revoked())) {
            grant.onRevoked();
        } else if (view.showsRevocationOf(reference())) {
            grant.onRemoved(LossReason.REVOKED);
        } else {
            boolean replaced =
                    view.grants().stream().anyMatch(other -> other.slot().equals(slot));
            grant.onRemoved(replaced ? LossReason.EXPIRED : LossReason.RELEASED);
        }
        failWaitingCalls();
    }

    private void retry() {
        int failed = failures + 1;
        failures = failed;
        long maxBackoff = grant.leaseNanos() / MAX_BACKOFF_DIVISOR;
        // A longer backoff does not help against the guarded writes of other clients.
        boolean conflict = failure != null && failure.cause() == FailureCause.CONFLICT;
        long backoff = Math.min(maxBackoff, PollRateLimiter.backoffNanos(conflict ? 1 : failed, backend.random()));
        if (retry != null) {
            // Only one retry may be scheduled, even if the holder requests renewals often.
            retry.cancel();
        }
        retry = queue.scope().onLoopAfter(this::retryIfFailing, backoff);
    }

    private void retryIfFailing() {
        if (failures > 0) {
            renew();
        }
    }

    /** Completes all pending calls for a renewal with false, since the lease has ended. */
    void failWaitingCalls() {
        List<CompletableFuture<Boolean>> all = waitingCalls;
        waitingCalls = new ArrayList<>();
        all.forEach(call -> call.complete(false));
    }

    /** Starts the timer of the next automatic renewal. After a failure, {@link #retry} does that. */
    void schedule() {
        stop();
        if (grant.isHeld() && grant.isAutomatic() && !isFailingOrPending()) {
            // The deadline counts from the sending of the confirmed write, so the next renewal does too.
            long period = periodNanos();
            long due = Math.max(period / MIN_PERIOD_DIVISOR, period - grant.elapsedNanos());
            timer = queue.scope().onLoopAfter(this::renewIfValid, due);
        }
    }

    private void renewIfValid() {
        // After a suspension of the machine, the lease may have ended before its timer could run.
        if (grant.isValid()) {
            renew();
            schedule();
        }
    }

    /** Stops the automatic renewal. */
    void stop() {
        if (timer != null) {
            timer.cancel();
            timer = null;
        }
    }

    /** Returns how long after the sending of a confirmed renewal the next one is due. */
    private long periodNanos() {
        // The period is shortened at random, so that leases that began together are not always renewed together.
        long period = grant.leaseNanos() / PERIOD_DIVISOR;
        return period - (long) (backend.random().fraction() * period / PERIOD_DIVISOR);
    }
}
