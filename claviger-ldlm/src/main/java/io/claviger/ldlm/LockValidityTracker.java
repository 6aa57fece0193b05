package io.claviger.ldlm;

import io.claviger.LossReason;
import io.claviger.spi.SendTime;
import io.claviger.spi.TimeSource;
import io.claviger.spi.Validity;
import io.claviger.wire.BoundSessionTimeouts;
import java.time.Duration;

/**
 * Tracks for how long a lock is certainly held. Guarded by its {@link HeldLdlmLock}.
 *
 * <p>The time starts when the newest successful renewal was sent, not when its response came. The server may apply
 * overlapping renewals in any order, so the shorter of their timeouts counts. A renewal that overlaps no other one then
 * sets the timeout anew.
 */
final class LockValidityTracker {
    /** If the wall clock is ahead of the monotonic clock by this much, the machine was suspended. */
    private static final long SUSPEND_THRESHOLD_NANOS = 1_000_000_000L;

    /**
     * How long a lock with a timeout stays valid while the server is silent. By default, the server closes a silent
     * connection after 40 s.
     */
    private static final Duration LEASED_SILENCE_LIMIT = Duration.ofSeconds(30);

    private final TimeSource time;

    /** The timeout that the server certainly applies, and the timeout that renewals request; zero = no timeout. */
    private Duration confirmedTimeout = Duration.ZERO;

    private Duration requestedTimeout = Duration.ZERO;
    private SendTime base = new SendTime(0, 0);
    private boolean isRenewalUnconfirmed;

    LockValidityTracker(TimeSource time) {
        this.time = time;
    }

    /** Starts the time at the given moment; a lock timeout of zero means no timeout. */
    void begin(Duration lockTimeout, SendTime since) {
        requestedTimeout = lockTimeout;
        hold(lockTimeout, since);
    }

    private void hold(Duration lockTimeout, SendTime since) {
        confirmedTimeout = lockTimeout;
        base = since;
        isRenewalUnconfirmed = false;
    }

    /** Restarts the time after a successful renewal. */
    void renewed(PendingLdlmRenewal renewal, SendTime sent) {
        if (renewal.initiator() == PendingLdlmRenewal.Initiator.USER) {
            requestedTimeout = renewal.lockTimeout();
        }
        boolean isShorter = hasTimeout() && confirmedTimeout.compareTo(renewal.lockTimeout()) < 0;
        boolean isNewer = sent.nanos() - base.nanos() > 0;
        hold(renewal.overlaps() && isShorter ? confirmedTimeout : renewal.lockTimeout(), isNewer ? sent : base);
    }

    /** Records that a renewal got no response. */
    void renewalUnconfirmed() {
        isRenewalUnconfirmed = true;
    }

    boolean hasTimeout() {
        return !confirmedTimeout.isZero();
    }

    Duration lockTimeout() {
        return confirmedTimeout;
    }

    Duration requestedTimeout() {
        return requestedTimeout;
    }

    long leftNanos() {
        if (!hasTimeout()) {
            return Long.MAX_VALUE;
        }
        long length = confirmedTimeout.toNanos();
        return length - Validity.marginNanos(length) - base.elapsedNanos(time);
    }

    /** Returns when the newest successful request was sent. */
    SendTime base() {
        return base;
    }

    /** Returns how long a lock with this timeout is certainly held while a Claviger server is silent. */
    static Duration silenceLimit(Duration lockTimeout) {
        if (lockTimeout.isZero()) {
            return BoundSessionTimeouts.SILENCE_LIMIT;
        }
        return lockTimeout.compareTo(LEASED_SILENCE_LIMIT) < 0 ? lockTimeout : LEASED_SILENCE_LIMIT;
    }

    /** Returns whether the lock timeout alone would let the holder rely on a silent server for too long. */
    boolean exceedsSilenceLimit() {
        return !silenceLimit(confirmedTimeout).equals(confirmedTimeout);
    }

    long untilSilentNanos(SendTime lastContact) {
        return silenceLimit(confirmedTimeout).toNanos() - lastContact.elapsedNanos(time);
    }

    /** Returns the time until the next renewal is due; negative if it is overdue. */
    long untilRenewalNanos(RenewalRule rule) {
        return rule.interval(confirmedTimeout).toNanos() - base.elapsedNanos(time);
    }

    /** Returns the reason why no time is left. */
    LossReason lossReason() {
        if (base.hasSlept(time, SUSPEND_THRESHOLD_NANOS)) {
            return LossReason.SUSPENDED;
        }
        return isRenewalUnconfirmed ? LossReason.SERVER_UNREACHABLE : LossReason.EXPIRED;
    }
}
