package io.claviger.cli.run;

import static io.claviger.internal.text.DurationMath.part;

import io.claviger.Lease;
import io.claviger.LeaseLostException;
import io.claviger.LossReason;
import io.claviger.MultiLease;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Calculates how long a command may continue, even after the loss of its locks.
 *
 * <p>A lost lease reports no validity any more. But if an administrator revoked it, the command may use it until its
 * previous end. The server waits for that end, or for the release. Not thread-safe.
 */
final class LeaseDeadlineTracker {
    private static final Duration UNLIMITED = Duration.ofNanos(Long.MAX_VALUE);

    /**
     * Commands are killed this long before the end, because it takes time to find all their processes. If a fifth of
     * the grace is shorter, that is used instead.
     */
    private static final Duration KILL_LEAD = Duration.ofMillis(100);

    private static final int KILL_LEAD_DIVISOR = 5;

    private static final Duration POLL_INTERVAL = Duration.ofMillis(20);
    private static final Duration FIRST_RENEWAL_LIMIT = Duration.ofSeconds(2);
    private static final int RENEW_DIVISOR = 2;

    private final MultiLease leases;
    private final Duration grace;
    private final Duration killLead;

    private RunLoopEvent.@Nullable LockLost loss;
    private volatile boolean renewing;

    /**
     * The validity at the last check before the loss. The next two fields are the time of this check, by both clocks.
     * If the first check already finds a loss, no time is left.
     */
    private Duration left = Duration.ZERO;

    private long checkNanos;
    private long checkWallMillis;

    /** The longest validity that was ever left. */
    private Duration maxValidity = Duration.ZERO;

    /** @param grace the time between TERM and KILL for the command */
    LeaseDeadlineTracker(MultiLease leases, Duration grace) {
        this.leases = leases;
        this.grace = grace;
        Duration part = part(grace, KILL_LEAD_DIVISOR);
        this.killLead = part.compareTo(KILL_LEAD) < 0 ? part : KILL_LEAD;
        checkLeases();
    }

    /**
     * Returns whether the locks are held and leave the command time to run before it must be signalled to stop. If
     * there is no time left, renews the leases first.
     *
     * <p><b>Blocks</b> until they are renewed, 2 s at most.
     */
    boolean leavesTime() throws InterruptedException {
        if (untilStop().isNegative() || untilStop().isZero()) {
            long end = System.nanoTime() + FIRST_RENEWAL_LIMIT.toNanos();
            while (renewing && System.nanoTime() - end < 0) {
                Thread.sleep(POLL_INTERVAL.toMillis());
            }
        }
        return untilStop().compareTo(Duration.ZERO) > 0 && loss == null;
    }

    /** Returns the time until the command must be signalled to stop. Zero or less means now. */
    Duration untilStop() {
        checkLeases();
        if (left.equals(UNLIMITED)) {
            return UNLIMITED;
        }
        Duration spare = left.minus(grace);
        if (loss == null && spare.compareTo(renewAt()) <= 0) {
            renewEarly();
        }
        return spare;
    }

    /** Returns the time until the next call of {@link #untilStop} is due. */
    Duration untilNextCheck() {
        Duration spare = untilStop();
        if (loss != null) {
            return Duration.ZERO;
        }
        if (spare.equals(UNLIMITED)) {
            return UNLIMITED;
        }
        Duration early = spare.minus(renewAt());
        return early.compareTo(POLL_INTERVAL) > 0 ? early : POLL_INTERVAL.compareTo(spare) < 0 ? POLL_INTERVAL : spare;
    }

    /** Returns the time until the command must be killed. Zero or less means now. */
    Duration untilKill() {
        checkLeases();
        if (left.equals(UNLIMITED)) {
            return UNLIMITED;
        }
        long monotonic = System.nanoTime() - checkNanos;
        long wall = TimeUnit.MILLISECONDS.toNanos(System.currentTimeMillis() - checkWallMillis);
        // Uses the larger time, because the monotonic clock stands still while a machine is suspended.
        return left.minus(killLead).minusNanos(loss != null ? Math.max(monotonic, wall) : 0);
    }

    /**
     * Returns the time until another process must kill the command, if this one has failed to; empty if the locks have
     * no timeout.
     */
    Optional<Duration> untilEnd() {
        Duration time = untilKill();
        return time.equals(UNLIMITED) ? Optional.empty() : Optional.of(time.plus(part(killLead, 2)));
    }

    /**
     * Records the loss of a lock. From now on, {@link #untilKill} counts down from the last known validity. If the
     * lease has expired or this process was suspended, no time is left.
     */
    void lost(RunLoopEvent.LockLost event) {
        if (loss == null) {
            loss = event;
            if (event.reason() == LossReason.EXPIRED || event.reason() == LossReason.SUSPENDED) {
                left = Duration.ZERO;
            }
        }
    }

    /** Returns the first loss, if there was one. */
    Optional<RunLoopEvent.LockLost> loss() {
        return Optional.ofNullable(loss);
    }

    /** Returns why the renewals of a lease fail, if the backend reports it. */
    Optional<String> renewalFailure() {
        return leases.leases().stream()
                .flatMap(lease -> lease.renewalFailure().stream())
                .findFirst();
    }

    private void checkLeases() {
        if (loss != null) {
            return;
        }
        Duration now = leases.validity();
        if (now.isZero()) {
            // The event for the loss may not have arrived yet.
            lost(firstLoss());
            return;
        }
        left = now;
        maxValidity = now.compareTo(maxValidity) > 0 ? now : maxValidity;
        checkNanos = System.nanoTime();
        checkWallMillis = System.currentTimeMillis();
    }

    private RunLoopEvent.LockLost firstLoss() {
        for (Lease lease : leases.leases()) {
            try {
                lease.checkpoint();
            } catch (LeaseLostException e) {
                return RunLoopEvent.LockLost.of(lease, e.reason());
            }
        }
        throw new IllegalStateException("validity is over although no lock is lost");
    }

    /**
     * Returns the threshold for an early renewal: the leases are renewed when this much time is left before the stop.
     * The client itself renews after a third of the validity. With a long grace, that is too late for the command.
     */
    private Duration renewAt() {
        return part(maxValidity.minus(grace), RENEW_DIVISOR);
    }

    private void renewEarly() {
        if (renewing) {
            return;
        }
        renewing = true;
        // The next check sees the result.
        var unused = CompletableFuture.allOf(
                        leases.leases().stream().map(Lease::renewAsync).toArray(CompletableFuture<?>[]::new))
                .whenComplete((done, failure) -> renewing = false);
    }
}
