package io.claviger.dynamodb.locks;

import io.claviger.LossReason;
import io.claviger.dynamodb.items.DynamoLockClaim;
import io.claviger.dynamodb.items.GrantReference;
import io.claviger.dynamodb.items.DynamoOutcome;
import io.claviger.dynamodb.items.DynamoOutcome.FailureCause;
import io.claviger.dynamodb.items.StoredGrant;
import io.claviger.dynamodb.items.LockItemView;
import io.claviger.dynamodb.items.ConditionalItemWrite;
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
 * client's {@link Loop} only.
 *
 * <p>If the response to a renewal is lost, the grant may have the new version or not. So the renewer keeps every
 * unanswered version, and the next renewal or release accepts any of them. A release therefore need not wait for a
 * renewal that is under way.
 */
final class Renewer {
    /**
     * After this many unanswered renewals, the table must answer a read before the next one is sent. At most twice as
     * many versions are kept.
     */
    static final int MAX_UNANSWERED = 30;

    /** The time between two renewals is at most the lease divided by this. */
    private static final long PART = 3;

    /** The average number of renewals in the length of a lease; see {@link #periodNanos}. */
    static final double RENEWALS_PER_LEASE = PART / (1 - 0.5 / PART);

    /** Between two renewals lies at least the usual period divided by this, even if the last response was slow. */
    private static final long SOONEST_PART = 4;

    private static final long MAX_PAUSE_PART = 8;

    /** A renewal waits for a guarded write that is under way, for at most the timeout of a call divided by this. */
    private static final long WAIT_PART = 4;

    private final DynamoGrant grant;
    private final LockQueue queue;
    private final DynamoBackend backend;
    private final String slot;
    private String version;
    private final List<String> unanswered = new ArrayList<>();
    private List<CompletableFuture<Boolean>> asking = new ArrayList<>();
    private TimeSource.@Nullable Timer timer;
    private TimeSource.@Nullable Timer retry;
    private volatile boolean underWay;
    private volatile int failures;

    /** The last failure since a renewal was confirmed, and the last one that came with a response. */
    private DynamoOutcome.@Nullable Failed failure;

    private DynamoOutcome.@Nullable Failed answeredFailure;
    private boolean warned;
    private volatile @Nullable String failureText;

    Renewer(DynamoGrant grant, LockQueue queue, String slot, String version) {
        this.grant = grant;
        this.queue = queue;
        this.backend = queue.backend();
        this.slot = slot;
        this.version = version;
    }

    GrantReference holding() {
        List<String> versions = new ArrayList<>(unanswered);
        versions.add(version);
        return new GrantReference(slot, versions);
    }

    /** Adds a version that another write may have given the grant. */
    void alsoKnownAs(String other) {
        unanswered.add(other);
    }

    /** Whether the last renewal failed or is still unanswered. Thread-safe. */
    boolean isInTrouble() {
        return failures > 0 || underWay;
    }

    /** Returns why the renewals fail; empty = the last one succeeded. Thread-safe. */
    Optional<String> failure() {
        return Optional.ofNullable(failureText);
    }

    /** Whether guarded writes must wait for a renewal. They need not if the table refuses it for good. */
    boolean isDue() {
        return grant.isHeld() && isInTrouble() && (failure == null || failure.cause() != FailureCause.PERMANENT);
    }

    /** Renews the grant. The future completes when a renewal that was sent after this call is confirmed. */
    void renew(CompletableFuture<Boolean> told) {
        asking.add(told);
        renew();
    }

    /** Renews the grant, unless a renewal is under way. */
    void renew() {
        if (!grant.isHeld()) {
            tellAll();
            return;
        }
        if (underWay) {
            return;
        }
        underWay = true;
        backend.after(queue.writes().transactionEnded(), timeoutNanos() / WAIT_PART, this::begin);
    }

    private void begin() {
        if (!grant.isHeld()) {
            underWay = false;
            tellAll();
        } else if (unanswered.size() < MAX_UNANSWERED) {
            send();
        } else {
            backend.read(queue.name(), timeoutNanos(), this::looked);
        }
    }

    /** Continues after a read. With this many unanswered versions, a new one is sent only if the table answers. */
    private void looked(DynamoOutcome outcome) {
        if (outcome instanceof DynamoOutcome.Success && grant.isHeld()) {
            send();
            return;
        }
        underWay = false;
        if (outcome instanceof DynamoOutcome.Failed failed) {
            failed(failed);
        }
        if (grant.isHeld()) {
            retry();
        } else {
            tellAll();
        }
    }

    private void send() {
        SendTime sent = SendTime.now(backend.time());
        DynamoLockClaim next = backend.timed(grant.claim().renewed(backend.random().version()));
        ConditionalItemWrite write = backend.layout().renew(next, holding());
        grant.renewing(new Validity(sent, next.leaseNanos()));
        unanswered.add(next.version());
        if (unanswered.size() > 2 * MAX_UNANSWERED) {
            unanswered.remove(0);
        }
        List<CompletableFuture<Boolean>> asked = asking;
        asking = new ArrayList<>();
        backend.write(write, timeoutNanos(), outcome -> answered(next, sent, asked, outcome));
    }

    private long timeoutNanos() {
        return Math.min(backend.callNanos(grant.leaseNanos()), Math.max(1, grant.leftNanos()));
    }

    private void answered(DynamoLockClaim next, SendTime sent, List<CompletableFuture<Boolean>> asked, DynamoOutcome outcome) {
        underWay = false;
        if (outcome instanceof DynamoOutcome.Success || isMine(outcome, next)) {
            renewed(next, sent, asked);
            return;
        }
        asking.addAll(0, asked);
        if (!grant.isHeld()) {
            tellAll();
        } else if (outcome instanceof DynamoOutcome.ConditionFailed refused) {
            refused(backend.layout().view(refused.item()));
        } else if (outcome instanceof DynamoOutcome.Failed failed) {
            if (failed.effect() != DynamoOutcome.WriteEffect.PERHAPS_DONE) {
                unanswered.remove(next.version());
            }
            failed(failed);
            retry();
        }
    }

    private void failed(DynamoOutcome.Failed why) {
        failure = why;
        if (why.cause() != FailureCause.NO_RESPONSE) {
            answeredFailure = why;
        }
        // The last renewal of a lease has little time, so its timeout must not hide an earlier response.
        failureText = answeredFailure == null || answeredFailure.equals(why)
                ? why.message()
                : answeredFailure.message() + "; after that, " + why.message();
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

    private boolean isMine(DynamoOutcome outcome, DynamoLockClaim next) {
        return outcome instanceof DynamoOutcome.ConditionFailed refused
                && backend.layout().view(refused.item()).grantOf(next).isPresent();
    }

    private void renewed(DynamoLockClaim confirmed, SendTime sent, List<CompletableFuture<Boolean>> asked) {
        version = confirmed.version();
        // Later renewals are still unanswered and may take effect.
        unanswered.subList(0, unanswered.indexOf(version) + 1).clear();
        failures = 0;
        failure = null;
        answeredFailure = null;
        failureText = null;
        warned = false;
        queue.renewed(slot, version);
        if (backend.service().isTooEarly(confirmed)) {
            // Another client could take the grant away too soon, so this renewal does not count.
            asking.addAll(0, asked);
            renew();
            return;
        }
        grant.renewed(new Validity(sent, confirmed.leaseNanos()));
        schedule();
        // A waiting write gets its turn before the next renewal, even if the holder renews all the time.
        queue.writes().advance();
        if (grant.isHeld()) {
            asked.forEach(told -> told.complete(true));
        } else {
            asking.addAll(asked);
            tellAll();
        }
        if (!asking.isEmpty()) {
            renew();
        }
    }

    /**
     * Ends the lease after a refused renewal, since another client has taken the grant away. If the item still has the
     * grant, an earlier copy of a renewal has caused the refusal.
     */
    private void refused(LockItemView view) {
        if (view.has(holding())) {
            retry();
            return;
        }
        Optional<StoredGrant> other = view.grants().stream()
                .filter(grant -> grant.slot().equals(slot))
                .findFirst();
        grant.gone(other.isPresent() ? LossReason.EXPIRED : LossReason.RELEASED);
        tellAll();
    }

    private void retry() {
        int failed = failures + 1;
        failures = failed;
        long most = grant.leaseNanos() / MAX_PAUSE_PART;
        // Longer pauses do not help against the guarded writes of other clients.
        boolean conflict = failure != null && failure.cause() == FailureCause.CONFLICT;
        long pause = Math.min(most, PollBudget.pauseNanos(conflict ? 1 : failed, backend.random()));
        if (retry != null) {
            // Only one retry may be scheduled, even if the holder asks for renewals often.
            retry.cancel();
        }
        retry = backend.onLoopAfter(this::renewIfInTrouble, pause);
    }

    private void renewIfInTrouble() {
        if (failures > 0) {
            renew();
        }
    }

    /** Answers all pending calls for a renewal, since the lease has ended. */
    void tellAll() {
        List<CompletableFuture<Boolean>> all = asking;
        asking = new ArrayList<>();
        all.forEach(told -> told.complete(false));
    }

    /** Starts the timer of the next automatic renewal. After a failure, {@link #retry} does that. */
    void schedule() {
        stop();
        if (grant.isHeld() && grant.isAutomatic() && !isInTrouble()) {
            // The deadline counts from the sending of the confirmed write, so the next renewal does too.
            long period = periodNanos();
            long due = Math.max(period / SOONEST_PART, period - grant.elapsedNanos());
            timer = backend.onLoopAfter(this::renewInTime, due);
        }
    }

    private void renewInTime() {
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
        long period = grant.leaseNanos() / PART;
        return period - (long) (backend.random().fraction() * period / PART);
    }
}
