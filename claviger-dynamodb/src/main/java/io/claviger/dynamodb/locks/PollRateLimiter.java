package io.claviger.dynamodb.locks;

/**
 * Determines how often a client polls the table for one name: often at first, then within its limit of requests per
 * second. Requests that acquire or transfer a lock count as well, but are never delayed.
 */
public final class PollRateLimiter {
    /** The first delay between two polls: 20 ms. */
    private static final long INITIAL_POLL_DELAY_NANOS = 20_000_000;

    /** After each poll, the delay grows by its own length divided by this. */
    private static final long DELAY_GROWTH_DIVISOR = 2;

    /** How many requests may be sent early before the limit applies. */
    private static final int BURST = 5;

    /** The maximum backoff between two attempts when the table does not respond: 2 s. */
    private static final long MAX_BACKOFF_NANOS = 2_000_000_000L;

    private static final long INITIAL_BACKOFF_NANOS = 50_000_000;
    private static final int MAX_DOUBLINGS = 20;

    private final RandomSource random;
    private final long intervalNanos;
    private long stepNanos = INITIAL_POLL_DELAY_NANOS;
    private long paidUntilNanos;
    private boolean begun;

    PollRateLimiter(double requestsPerSecond, RandomSource random) {
        this.random = random;
        this.intervalNanos = (long) (1e9 / requestsPerSecond);
    }

    /** Returns the time between two requests at the limit. */
    long intervalNanos() {
        return intervalNanos;
    }

    /** Restarts with short delays, since a new request begins to wait. */
    void restart() {
        stepNanos = INITIAL_POLL_DELAY_NANOS;
    }

    /** Counts a request that is sent now. */
    void countRequest(long nowNanos) {
        paidUntilNanos = (begun && paidUntilNanos - nowNanos > 0 ? paidUntilNanos : nowNanos) + intervalNanos;
        // After a burst of grants, the next waiter must not be delayed for long.
        paidUntilNanos = nowNanos + Math.min(paidUntilNanos - nowNanos, 2 * BURST * intervalNanos);
        begun = true;
    }

    /** Returns how long to wait before the next poll. */
    long nextPollDelayNanos(long nowNanos) {
        long delay = random.withJitter(Math.min(stepNanos, intervalNanos));
        stepNanos = Math.min(
                stepNanos + stepNanos / DELAY_GROWTH_DIVISOR, Math.max(intervalNanos, INITIAL_POLL_DELAY_NANOS));
        long allowed = begun ? paidUntilNanos - nowNanos - (BURST - 1) * intervalNanos : 0;
        return Math.max(delay, allowed);
    }

    /** Returns the backoff before the next attempt, after a request to the table has failed. */
    public static long backoffNanos(int failures, RandomSource random) {
        long backoff = INITIAL_BACKOFF_NANOS << Math.min(failures - 1, MAX_DOUBLINGS);
        return random.withJitter(Math.min(backoff, MAX_BACKOFF_NANOS));
    }
}
