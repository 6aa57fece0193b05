package io.claviger;

import io.claviger.internal.text.Durations;
import java.time.Duration;

/** The lease was lost, so its holder must stop. A method of {@link Lease} that throws this had no effect. */
public final class LeaseLostException extends ClavigerException {
    private static final long serialVersionUID = 1L;

    private final LossReason reason;
    private final boolean timeLimit;

    /** Creates the exception for a lease on a name. */
    public LeaseLostException(String name, LossReason reason) {
        super("the lease on '" + name + "' is lost: " + reason);
        this.timeLimit = false;
        this.reason = reason;
    }

    /** Creates the exception with a detail that explains the loss. */
    public LeaseLostException(String name, LossReason reason, String detail) {
        super("the lease on '" + name + "' is lost: " + reason + ": " + detail);
        this.timeLimit = false;
        this.reason = reason;
    }

    private LeaseLostException(String message) {
        super(message);
        this.timeLimit = true;
        this.reason = LossReason.EXPIRED;
    }

    /** Returns the exception for work that has exceeded its time limit. */
    public static LeaseLostException ofTimeLimit(String name, Duration limit) {
        return new LeaseLostException("the work under the lock '" + name + "' has exceeded its time limit of "
                + Durations.format(limit) + " (atMost)");
    }

    /** Returns whether the time limit of {@link LockOptions#atMost()} has passed. That does not free the lock. */
    public boolean isTimeLimit() {
        return timeLimit;
    }

    /** Returns why the lease was lost. */
    public LossReason reason() {
        return reason;
    }
}
