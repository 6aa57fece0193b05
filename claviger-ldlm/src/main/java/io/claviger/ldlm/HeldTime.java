package io.claviger.ldlm;

import io.claviger.LossReason;
import io.claviger.internal.BoundSessionTimeouts;
import io.claviger.spi.SendTime;
import io.claviger.spi.TimeSource;
import io.claviger.spi.Validity;
import java.time.Duration;

/**
 * Counts for how long a lock is certainly held. Guarded by its {@link Holding}.
 *
 * <p>The time starts when the newest successful renewal was sent, not when its response came. The server may apply
 * overlapping renewals in any order, so the shorter of their timeouts counts. A renewal that overlaps no other one then
 * sets the timeout anew.
 */
final class HeldTime {
    /** If the wall clock is ahead of the monotonic clock by this much, the machine was suspended. */
    private static final long SLEPT_NANOS = 1_000_000_000L;

    /** How long a lock with a timeout outlasts silence. By default, the server closes a silent connection after 40 s. */
    private static final Duration LEASED_SILENCE_LIMIT = Duration.ofSeconds(30);

    private final TimeSource time;

    /** The timeout that the server certainly applies, and the timeout that renewals ask for; zero = no timeout. */
    private Duration sure = Duration.ZERO;

    private Duration wanted = Duration.ZERO;
    private SendTime base = new SendTime(0, 0);
    private boolean isUnanswered;

    HeldTime(TimeSource time) {
        this.time = time;
    }

    /** Starts the time at the given moment; a lock timeout of zero means no timeout. */
    void begin(Duration lockTimeout, SendTime since) {
        wanted = lockTimeout;
        hold(lockTimeout, since);
    }

    private void hold(Duration lockTimeout, SendTime since) {
        sure = lockTimeout;
        base = since;
        isUnanswered = false;
    }

    /** Restarts the time after a successful renewal. */
    void renewed(Renewal renewal, SendTime sent) {
        if (renewal.by() == Renewal.By.USER) {
            wanted = renewal.lockTimeout();
        }
        boolean isShorter = hasTimeout() && sure.compareTo(renewal.lockTimeout()) < 0;
        boolean isNewer = sent.nanos() - base.nanos() > 0;
        hold(renewal.overlaps() && isShorter ? sure : renewal.lockTimeout(), isNewer ? sent : base);
    }

    /** Records that a renewal got no response. */
    void unanswered() {
        isUnanswered = true;
    }

    boolean hasTimeout() {
        return !sure.isZero();
    }

    Duration lockTimeout() {
        return sure;
    }

    Duration wantedTimeout() {
        return wanted;
    }

    long leftNanos() {
        if (!hasTimeout()) {
            return Long.MAX_VALUE;
        }
        long length = sure.toNanos();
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
    boolean outlastsSilence() {
        return !silenceLimit(sure).equals(sure);
    }

    long untilSilentNanos(SendTime lastContact) {
        return silenceLimit(sure).toNanos() - lastContact.elapsedNanos(time);
    }

    /** Returns the time until the next renewal is due; negative if it is overdue. */
    long untilRenewalNanos(RenewalRule rule) {
        return rule.interval(sure).toNanos() - base.elapsedNanos(time);
    }

    /** Returns the reason why no time is left. */
    LossReason overdue() {
        if (base.hasSlept(time, SLEPT_NANOS)) {
            return LossReason.SUSPENDED;
        }
        return isUnanswered ? LossReason.SERVER_UNREACHABLE : LossReason.EXPIRED;
    }
}
