package io.claviger.dynamodb.locks;

/**
 * Determines when the client may send a request to the table for one name. It limits the polling, backs off when the
 * table fails, and yields the lock to other clients. Used on the client's {@link BackendEventLoop} only. All times are
 * on the monotonic clock.
 */
final class PollSchedule {
    /**
     * The length of a time slice: 8 s. Within it, a client may transfer a lock among its own waiters, or acquire it
     * again at once. Then other clients get a chance.
     */
    static final long TIME_SLICE_NANOS = 8_000_000_000L;

    /**
     * After its time slice, a client yields for this many polling intervals. In that time other clients notice that the
     * lock is free.
     */
    private static final long YIELD_INTERVALS = 3;

    /**
     * The maximum time to yield after a time slice: 3 s, even if the client may send few requests. The lock may be
     * unused during that time.
     */
    static final long MAX_YIELD_NANOS = 3_000_000_000L;

    private final PollRateLimiter rateLimiter;
    private final RandomSource random;
    private int failures;
    private String failure = "";
    private long notBeforeNanos;
    private long nextPollNanos;
    private long sliceStartNanos;
    private long releasedNanos;

    /**
     * Whether this client released the lock during its time slice and acquired it again before other clients could
     * notice.
     */
    private boolean reacquired;

    private long yieldUntilNanos;

    PollSchedule(double requestsPerSecond, RandomSource random, long nowNanos) {
        this.rateLimiter = new PollRateLimiter(requestsPerSecond, random);
        this.random = random;
        this.notBeforeNanos = nowNanos;
        this.nextPollNanos = nowNanos;
        this.sliceStartNanos = nowNanos;
        this.releasedNanos = nowNanos - MAX_YIELD_NANOS;
        this.yieldUntilNanos = nowNanos;
    }

    /** Resets the polling, since a request begins to wait in an empty queue. */
    void restart() {
        rateLimiter.restart();
    }

    void sending(long nowNanos) {
        rateLimiter.countRequest(nowNanos);
    }

    /** Returns whether this client has released the lock after a time. */
    boolean hasReleasedSince(long nanos) {
        return releasedNanos - nanos > 0;
    }

    void succeeded(long nowNanos) {
        failures = 0;
        notBeforeNanos = nowNanos;
        nextPollNanos = nowNanos + rateLimiter.nextPollDelayNanos(nowNanos);
    }

    void failed(String why, long nowNanos) {
        failures++;
        failure = why;
        notBeforeNanos = nowNanos + PollRateLimiter.backoffNanos(failures, random);
    }

    /** Keeps the backoff short. A longer one does not help against the guarded writes of other holders. */
    void shortenBackoff(long nowNanos) {
        notBeforeNanos = nowNanos + PollRateLimiter.backoffNanos(1, random);
    }

    /** Returns the reason why the last request failed; empty = it succeeded. */
    String failureReason() {
        return failures == 0 ? "" : failure;
    }

    /** Returns the remaining backoff after a failed request. No request is sent during that time. */
    long backoffLeftNanos(long nowNanos) {
        return Math.max(0, notBeforeNanos - nowNanos);
    }

    /** Returns how long until the next poll. */
    long pollDelayNanos(long nowNanos) {
        return Math.max(0, nextPollNanos - nowNanos);
    }

    /**
     * Returns how long this client must not request the lock, so that other clients can get it. Releases need not wait.
     */
    long yieldLeftNanos(long nowNanos) {
        return Math.max(0, yieldUntilNanos - nowNanos);
    }

    /**
     * Begins a time slice, since the table has granted the lock. If this client released the lock so recently that
     * other clients could not notice, the previous time slice continues.
     */
    void beginTimeSlice(long nowNanos) {
        reacquired = nowNanos - releasedNanos < yieldNanos();
        if (!reacquired) {
            sliceStartNanos = nowNanos;
        }
    }

    boolean isTimeSliceExpired(long nowNanos) {
        return nowNanos - sliceStartNanos >= TIME_SLICE_NANOS;
    }

    /**
     * Records that this client releases the lock. If its time slice has expired, it yields to give other clients a
     * chance. It does not yield after a single long job.
     *
     * @param hasWaiters whether a request of this client waits for the lock
     */
    void released(boolean hasWaiters, long nowNanos) {
        releasedNanos = nowNanos;
        if (isTimeSliceExpired(nowNanos) && (hasWaiters || reacquired)) {
            sliceStartNanos = nowNanos;
            yieldUntilNanos = nowNanos + yieldNanos();
        }
    }

    private long yieldNanos() {
        return Math.min(YIELD_INTERVALS * rateLimiter.intervalNanos(), MAX_YIELD_NANOS);
    }
}
