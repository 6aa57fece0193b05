package io.claviger.once;

import static io.claviger.internal.text.DurationMath.part;

import io.claviger.IndeterminateException;
import io.claviger.LeaseLostException;
import io.claviger.NotHoldingException;
import io.claviger.UnavailableException;
import io.claviger.internal.failure.ConnectFailure;
import java.time.Duration;
import java.util.Optional;

/**
 * Decides how long one scheduled start retries while its backend is unavailable (SPEC O21). Thread-safe.
 *
 * <p>Internal; may change in any release.
 */
public final class OutageRetryPolicy {
    /** The longest outage that a start outlasts. */
    public static final Duration MAX_OUTAGE = Duration.ofHours(1);

    private static final Duration MIN_BACKOFF = Duration.ofSeconds(1);
    private static final Duration MAX_BACKOFF = Duration.ofSeconds(10);

    /** A start that had no failure for this long has waited for its lock, so its next failure is another outage. */
    private static final Duration RESET_AFTER = Duration.ofMinutes(10);

    private final Optional<Duration> untilNext;

    /** Guarded by this, like the field below. Both count from the start. */
    private Duration outageStart = Duration.ZERO;

    private Duration lastFailure = Duration.ZERO;

    /** @param untilNext the time from the start until the job's next one */
    public OutageRetryPolicy(Optional<Duration> untilNext) {
        this.untilNext = untilNext;
    }

    /**
     * Returns whether a failure before the job has begun is transient. A wrong password or certificate is permanent.
     */
    public static boolean isTransient(Throwable failure) {
        if (failure instanceof UnavailableException) {
            // If one node refuses the client while another is unreachable, the exception is not a RejectedException.
            ConnectFailure reason = ConnectFailure.of(failure);
            return reason != ConnectFailure.PASSWORD && reason != ConnectFailure.UNTRUSTED_CERTIFICATE;
        }
        return failure instanceof IndeterminateException
                || failure instanceof LeaseLostException
                || failure instanceof NotHoldingException;
    }

    /**
     * Records a failure, and returns the backoff before the next retry; empty if the start must give up.
     *
     * @param elapsed the time since the start
     */
    public synchronized Optional<Duration> nextBackoff(Duration elapsed) {
        if (elapsed.minus(lastFailure).compareTo(RESET_AFTER) > 0) {
            outageStart = elapsed;
        }
        lastFailure = elapsed;
        Duration lasted = elapsed.minus(outageStart);
        Duration backoff = Occurrence.min(MAX_BACKOFF, Occurrence.max(MIN_BACKOFF, part(lasted, 10)));
        Duration end = untilNext
                .map(next -> Occurrence.min(next, outageStart.plus(MAX_OUTAGE)))
                .orElse(outageStart.plus(MAX_OUTAGE));
        return Optional.of(backoff).filter(time -> elapsed.plus(time).compareTo(end) < 0);
    }
}
