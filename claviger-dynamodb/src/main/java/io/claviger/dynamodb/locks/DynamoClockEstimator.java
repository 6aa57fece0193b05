package io.claviger.dynamodb.locks;

import io.claviger.dynamodb.items.DynamoLockClaim;
import io.claviger.dynamodb.items.StoredGrant;
import io.claviger.spi.SendTime;
import io.claviger.spi.TimeSource;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Estimates DynamoDB's own time from the header {@code Date} of its responses. With it, a client needs only one read to
 * see that the lease of a crashed holder has expired. The clocks of the clients need not agree. Thread-safe.
 *
 * <p>A holder writes the end of its lease into the item ({@link #endMillis}). Another client removes the grant when
 * the newest response shows that this end has passed by {@link #MARGIN_MILLIS}. Each source of error only makes the
 * takeover later, or is covered by this margin:
 *
 * <ul>
 *   <li>The header has whole seconds. The holder rounds up, and the other client rounds down.
 *   <li>The newest response that the holder knows may be old. The holder adds the time since that response's
 *       <em>request</em>, so a slow response only makes the end later.
 *   <li>The clocks of the holder's machine may have stood still, as in a suspended virtual machine. The response to the
 *       holder's write shows this, and the holder writes again before it relies on the lease ({@link #isTooEarly}). An
 *       error of up to {@link #SLACK_MILLIS} is not noticed; the margin covers it.
 *   <li>The clocks of DynamoDB's hosts may differ. The rest of the margin covers 5 s.
 * </ul>
 */
public final class DynamoClockEstimator {
    /** How long after its end a lease is still respected by clients that have not watched it: 10 s. */
    static final long MARGIN_MILLIS = 10_000;

    /** A response that is this much slower than the previous one looks like a clock that stood still, and costs a write. */
    private static final long SLACK_MILLIS = 4_000;

    private static final long SECOND_MILLIS = 1_000;

    /** An older lease counts as this old, a year, so that no difference of times overflows. */
    private static final long MAX_AGE_MILLIS = TimeUnit.DAYS.toMillis(365);

    private final TimeSource time;
    private volatile @Nullable TimeSample newest;

    /** The time in a response, and the moment at which its request was sent. */
    private record TimeSample(long millis, SendTime sent) {}

    DynamoClockEstimator(TimeSource time) {
        this.time = time;
    }

    /**
     * Records the time in a response.
     *
     * @param millis DynamoDB's time in milliseconds since 1970; 0 = unknown
     * @param sent the moment at which the request was sent
     */
    public void addSample(long millis, SendTime sent) {
        if (millis != 0) {
            newest = new TimeSample(millis, sent);
        }
    }

    /**
     * Returns the end of a lease that begins now, in milliseconds since 1970; 0 = unknown. The estimate errs on the
     * late side.
     */
    long endMillis(long leaseNanos) {
        TimeSample known = newest;
        return known == null
                ? 0
                : known.millis
                        + SECOND_MILLIS
                        + TimeUnit.NANOSECONDS.toMillis(known.sent.elapsedNanos(time))
                        + TimeUnit.NANOSECONDS.toMillis(leaseNanos)
                        + 1;
    }

    /**
     * Whether a confirmed write has set the end of the lease too early. Then the holder must not rely on the lease, and
     * must write again.
     */
    boolean isTooEarly(DynamoLockClaim written) {
        TimeSample known = newest;
        long begin = written.leaseEndsMillis() - TimeUnit.NANOSECONDS.toMillis(written.leaseNanos());
        return known != null && written.leaseEndsMillis() != 0 && known.millis - begin > SLACK_MILLIS;
    }

    /** Returns how long at most a grant must be respected that was read just now; negative if that time has passed. */
    long leftNanos(StoredGrant grant) {
        TimeSample known = newest;
        if (known == null || grant.leaseEndsMillis() == 0) {
            return grant.leaseNanos();
        }
        long left = grant.leaseEndsMillis() + MARGIN_MILLIS - known.millis;
        return Math.min(grant.leaseNanos(), TimeUnit.MILLISECONDS.toNanos(Math.max(-MAX_AGE_MILLIS, left)));
    }
}
