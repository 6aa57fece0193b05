package io.claviger.server.metrics;

import io.claviger.engine.EndedGrant;
import java.util.EnumMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.LongAdder;

/** Counts grants, their ends and their times since the start of the server. Thread-safe. */
public final class LockMetrics {
    final TimeHistogram waits = new TimeHistogram();
    final TimeHistogram holds = new TimeHistogram();
    final TimeHistogram confirmations = new TimeHistogram();
    final LongAdder handOffs = new LongAdder();
    final LongAdder expiredSessions = new LongAdder();
    final LongAdder wrongPasswords = new LongAdder();
    final Map<EndedGrant.Cause, LongAdder> ends = new EnumMap<>(EndedGrant.Cause.class);

    private final LockRateTimeSeries rates = new LockRateTimeSeries(this);

    /** Creates counters that start at 0. */
    public LockMetrics() {
        for (EndedGrant.Cause cause : EndedGrant.Cause.values()) {
            ends.put(cause, new LongAdder());
        }
    }

    /** Returns the rates of the last minutes. */
    public LockRateTimeSeries rates() {
        return rates;
    }

    /** Counts a grant, after a wait in the queue or, if the time is 0, at once. */
    public void granted(long waitedNanos) {
        waits.record(waitedNanos);
        if (waitedNanos > 0) {
            handOffs.increment();
        }
    }

    /** Counts the end of a grant. */
    public void ended(EndedGrant.Cause cause, long heldNanos) {
        holds.record(heldNanos);
        Objects.requireNonNull(ends.get(cause)).increment();
    }

    /** Counts a session that expired because its client sent no heartbeat. */
    public void sessionExpired() {
        expiredSessions.increment();
    }

    /** Counts a client with a wrong password. */
    public void refused() {
        wrongPasswords.increment();
    }
}
