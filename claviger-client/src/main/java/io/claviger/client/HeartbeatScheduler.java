package io.claviger.client;

import io.claviger.LossReason;
import io.claviger.spi.SendTime;
import io.claviger.spi.TimeSource;
import io.claviger.spi.Validity;
import java.util.TreeMap;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Renews a session and its leases by heartbeats, and computes how long the session is certainly alive.
 *
 * <p>The interval is a third of the shortest time to live: that of the session, or of a lease that is held or waited for. A waiting client
 * sends heartbeats too. So the validity of a late grant counts from a recent frame.
 */
final class HeartbeatScheduler {
    private static final long BEATS_PER_TTL = 3;

    /**
     * If a heartbeat gets no response for this long, or for a quarter of the session's time to live if that is longer,
     * the client reconnects.
     */
    private static final long MIN_STALL_NANOS = 1_000_000_000L;

    /** A quarter of the time to live is less than the heartbeat interval. So at the next heartbeat there is still time to reconnect. */
    private static final long STALL_DIVISOR = 4;

    /** A longer gap means that the machine or the process was suspended. A shorter gap may be a busy machine. */
    private static final long SUSPENSION_NANOS = 1_000_000_000L;

    /** Acts on the timers. Called outside the monitor of the heartbeats. */
    interface HeartbeatListener {
        /** Called in the timer's thread when a heartbeat must be sent. */
        void due();

        /** Called on the loop when a heartbeat has timed out. */
        void silent();

        /** Called on the loop when the session's validity has ended. */
        void expired(LossReason reason);
    }

    private final long ttlNanos;
    private final TimeSource time;
    private final Executor loop;
    private final HeartbeatListener listener;

    /** All fields below are guarded by this. */
    private final TreeMap<Long, Integer> leases = new TreeMap<>();

    private @Nullable SendTime base;
    private @Nullable SendTime pendingSince;
    private long pendingFrame;
    private TimeSource.@Nullable Timer beat;
    private TimeSource.@Nullable Timer end;
    private long beatNanos;

    HeartbeatScheduler(long ttlNanos, TimeSource time, Executor loop, HeartbeatListener listener) {
        this.ttlNanos = ttlNanos;
        this.time = time;
        this.loop = loop;
        this.listener = listener;
    }

    /** Starts to renew leases of this length. */
    synchronized void track(long leaseNanos) {
        if (leases.merge(leaseNanos, 1, Integer::sum) == 1 && base != null) {
            scheduleBeat();
        }
    }

    synchronized void untrack(long leaseNanos) {
        leases.computeIfPresent(leaseNanos, (length, count) -> count == 1 ? null : count - 1);
    }

    /**
     * Starts the heartbeats of a new session.
     *
     * @param sent when the frame that opened the session was sent
     */
    synchronized void start(SendTime sent) {
        base = sent;
        pendingSince = null;
        scheduleEnd();
        scheduleBeat();
    }

    synchronized void stop() {
        base = null;
        pendingSince = null;
        cancelBeat();
        if (end != null) {
            end.cancel();
            end = null;
        }
    }

    synchronized void streamEnded() {
        pendingSince = null;
    }

    /** Records the response to a ping. The server is only slow, so a new connection would not help. */
    synchronized void onPingResponse() {
        if (pendingSince != null) {
            pendingSince = SendTime.now(time);
        }
    }

    synchronized boolean isPending() {
        return pendingSince != null;
    }

    synchronized void resume() {
        scheduleBeat();
    }

    /**
     * Records the server's confirmation that the session and its grants were alive when it received a frame.
     *
     * @param sent when that frame was sent
     */
    synchronized void renewed(SendTime sent) {
        // This clock stops while the host is suspended. So an equal time can belong to a later frame.
        if (base != null && sent.nanos() - base.nanos() >= 0) {
            base = sent;
        }
    }

    synchronized void sent(long frame, SendTime moment) {
        if (pendingSince == null) {
            pendingSince = moment;
            pendingFrame = frame;
        }
    }

    synchronized void acknowledged(long frame) {
        if (frame >= pendingFrame) {
            pendingSince = null;
        }
    }

    /** Returns the time from which the newest confirmed renewal counts. */
    synchronized @Nullable SendTime base() {
        return base;
    }

    /** Returns how long the session is certainly still alive. {@link Long#MAX_VALUE} means: until its connection ends. */
    synchronized long leftNanos() {
        if (ttlNanos == 0) {
            return base == null ? 0 : Long.MAX_VALUE;
        }
        return base == null ? 0 : new Validity(base, ttlNanos).leftNanos(time);
    }

    private void scheduleBeat() {
        long minTtlNanos = ttlNanos == 0 ? Long.MAX_VALUE : ttlNanos;
        if (!leases.isEmpty()) {
            minTtlNanos = Math.min(minTtlNanos, leases.firstKey());
        }
        if (minTtlNanos == Long.MAX_VALUE) {
            cancelBeat();
            return;
        }
        long due = time.nanoTime() + minTtlNanos / BEATS_PER_TTL;
        if (beat != null && beatNanos - due <= 0) {
            return;
        }
        cancelBeat();
        beatNanos = due;
        beat = time.schedule(this::beat, minTtlNanos / BEATS_PER_TTL);
    }

    private void cancelBeat() {
        if (beat != null) {
            beat.cancel();
            beat = null;
        }
    }

    private void beat() {
        boolean expired;
        boolean stalled;
        synchronized (this) {
            beat = null;
            if (base == null) {
                return;
            }
            expired = leftNanos() <= 0;
            stalled = ttlNanos != 0
                    && pendingSince != null
                    && pendingSince.elapsedNanos(time) >= Math.max(MIN_STALL_NANOS, ttlNanos / STALL_DIVISOR);
            scheduleBeat();
        }
        if (expired) {
            // The machine was suspended, and so was the timer for the session's end. The session must end now, without
            // another heartbeat.
            endIfExpired();
        } else if (stalled) {
            loop.execute(listener::silent);
        } else {
            listener.due();
        }
    }

    private void scheduleEnd() {
        if (end != null) {
            end.cancel();
        }
        end = ttlNanos == 0 ? null : time.schedule(this::endIfExpired, Math.max(0, leftNanos()));
    }

    private void endIfExpired() {
        LossReason reason;
        synchronized (this) {
            if (base == null) {
                return;
            }
            long left = leftNanos();
            if (left > 0) {
                scheduleEnd();
                return;
            }
            reason = overdue(base, -left);
        }
        loop.execute(() -> {
            if (leftNanos() <= 0) {
                listener.expired(reason);
            }
        });
    }

    /** Returns why the validity has ended: the server did not respond, or this machine or process was suspended. */
    LossReason overdue(SendTime since, long lateNanos) {
        return since.hasSlept(time, SUSPENSION_NANOS) || lateNanos > SUSPENSION_NANOS
                ? LossReason.SUSPENDED
                : LossReason.SERVER_UNREACHABLE;
    }
}
