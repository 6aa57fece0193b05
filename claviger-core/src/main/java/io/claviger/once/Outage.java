package io.claviger.once;

import io.claviger.IndeterminateException;
import io.claviger.LeaseLostException;
import io.claviger.NotHoldingException;
import io.claviger.UnavailableException;
import io.claviger.internal.ConnectFailure;
import java.time.Duration;
import java.util.Optional;

/**
 * Decides how long one scheduled start keeps trying while its backend is away (SPEC O21). Thread-safe.
 *
 * <p>Internal; may change in any release.
 */
public final class Outage {
    /** The longest outage that a start outlasts. */
    public static final Duration LIMIT = Duration.ofHours(1);

    private static final Duration FIRST_PAUSE = Duration.ofSeconds(1);
    private static final Duration LONGEST_PAUSE = Duration.ofSeconds(10);

    /** A start that had no failure for this long has waited for its lock, so its next failure is another outage. */
    private static final Duration CALM = Duration.ofMinutes(10);

    private final Optional<Duration> untilNext;

    /** Guarded by this, like the field below. Both count from the start. */
    private Duration began = Duration.ZERO;

    private Duration lastFailure = Duration.ZERO;

    /** @param untilNext the time from the start until the job's next one */
    public Outage(Optional<Duration> untilNext) {
        this.untilNext = untilNext;
    }

    /** Returns whether a failure before the job has begun may pass. A wrong password or certificate does not. */
    public static boolean mayCause(Throwable failure) {
        if (failure instanceof UnavailableException) {
            // One node's refusal makes no RejectedException while another node is away.
            ConnectFailure reason = ConnectFailure.of(failure);
            return reason != ConnectFailure.PASSWORD && reason != ConnectFailure.UNTRUSTED_CERTIFICATE;
        }
        return failure instanceof IndeterminateException
                || failure instanceof LeaseLostException
                || failure instanceof NotHoldingException;
    }

    /**
     * Notes a failure, and returns the pause before the next try; empty if the start must give up.
     *
     * @param elapsed the time since the start
     */
    public synchronized Optional<Duration> pause(Duration elapsed) {
        if (elapsed.minus(lastFailure).compareTo(CALM) > 0) {
            began = elapsed;
        }
        lastFailure = elapsed;
        Duration lasted = elapsed.minus(began);
        Duration pause = Occurrence.min(LONGEST_PAUSE, Occurrence.max(FIRST_PAUSE, lasted.dividedBy(10)));
        Duration end =
                untilNext.map(next -> Occurrence.min(next, began.plus(LIMIT))).orElse(began.plus(LIMIT));
        return Optional.of(pause).filter(time -> elapsed.plus(time).compareTo(end) < 0);
    }
}
