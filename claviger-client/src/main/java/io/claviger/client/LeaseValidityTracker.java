package io.claviger.client;

import io.claviger.LossReason;
import io.claviger.spi.AcquireRequest;
import io.claviger.spi.SendTime;
import io.claviger.spi.TimeSource;
import io.claviger.spi.Validity;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Computes how long a grant is certainly held: until its lease or its session ends, whichever comes first. Thread-safe.
 *
 * <p>While the response to a renewal with another length is missing, the lease may have either length. The shorter one counts.
 */
final class LeaseValidityTracker {
    /**
     * A length that the lease may have at the server.
     *
     * @param since when the renewal with this length was sent; null = unknown, so that only the session's renewals count
     */
    private record LeaseLength(@Nullable SendTime since, long nanos) {}

    private final HeartbeatScheduler heartbeats;
    private final TimeSource time;
    private final boolean manual;
    private final boolean leased;

    /** All fields below are guarded by this. */
    private LeaseLength confirmed;

    private List<LeaseLength> unconfirmed = List.of();
    private boolean ended;

    LeaseValidityTracker(AcquireRequest request, TimeSource time, HeartbeatScheduler heartbeats) {
        this.heartbeats = heartbeats;
        this.time = time;
        this.manual = request.isManual();
        this.leased = request.leaseNanos() != 0;
        this.confirmed = new LeaseLength(null, request.leaseNanos());
    }

    /** Starts the heartbeats that renew the lease. */
    synchronized void begin() {
        track(confirmed);
    }

    /** Stops the heartbeats that renew the lease. */
    synchronized void end() {
        ended = true;
        untrackAll();
    }

    /** Returns the confirmed length of the lease; 0 = there is none. */
    synchronized long leaseNanos() {
        return confirmed.nanos();
    }

    /**
     * Sets the time from which the grant counts.
     *
     * @param sent when the request was sent that the server has granted or renewed; null = unknown
     */
    synchronized void restart(@Nullable SendTime sent) {
        confirmed = new LeaseLength(sent, confirmed.nanos());
    }

    /** Records that a renewal with another length is being sent. It may take effect even if its response is lost. */
    synchronized void renewing(long nanos) {
        LeaseLength next = new LeaseLength(SendTime.now(time), nanos);
        if (!ended) {
            track(next);
            unconfirmed = new ArrayList<>(unconfirmed);
            unconfirmed.add(next);
        }
    }

    /** Records a confirmed renewal. It has replaced all earlier ones. */
    synchronized void renewed(SendTime sent, long nanos) {
        LeaseLength next = new LeaseLength(sent, nanos);
        if (!ended) {
            track(next);
            untrackAll();
        }
        confirmed = next;
        unconfirmed = List.of();
    }

    private void track(LeaseLength length) {
        if (leased && !manual) {
            heartbeats.track(length.nanos());
        }
    }

    private void untrackAll() {
        if (leased && !manual) {
            heartbeats.untrack(confirmed.nanos());
            unconfirmed.forEach(length -> heartbeats.untrack(length.nanos()));
        }
    }

    /** Returns how long the holder may still act. */
    synchronized long leftNanos() {
        long left = heartbeats.leftNanos();
        if (leased) {
            left = Math.min(left, leftNanos(confirmed));
            for (LeaseLength length : unconfirmed) {
                left = Math.min(left, leftNanos(length));
            }
        }
        return left;
    }

    private long leftNanos(LeaseLength length) {
        SendTime since = renewedAt(length);
        return since == null ? 0 : new Validity(since, length.nanos()).leftNanos(time);
    }

    /** Returns whether at most half of the lease is left, or nothing of the session. Then the grant is renewed before the caller gets it. */
    synchronized boolean isStale() {
        return leftNanos() <= confirmed.nanos() / 2;
    }

    /** Returns why the validity has ended although the server reported no loss. */
    synchronized LossReason overdueReason() {
        if (manual) {
            return LossReason.EXPIRED;
        }
        SendTime since = renewedAt(confirmed);
        return since == null ? LossReason.SERVER_UNREACHABLE : heartbeats.overdue(since, -leftNanos());
    }

    /** Returns the time from which a lease counts: the later one of its own renewal and the session's renewal. */
    private @Nullable SendTime renewedAt(LeaseLength length) {
        SendTime own = length.since();
        SendTime shared = manual ? null : heartbeats.base();
        if (own == null || shared == null) {
            return own == null ? shared : own;
        }
        return own.nanos() - shared.nanos() > 0 ? own : shared;
    }
}
