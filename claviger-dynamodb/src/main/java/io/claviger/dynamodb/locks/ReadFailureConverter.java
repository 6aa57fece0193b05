package io.claviger.dynamodb.locks;

import io.claviger.ClavigerException;
import io.claviger.RejectedException;
import io.claviger.UnavailableException;
import io.claviger.dynamodb.items.DynamoOutcome;
import io.claviger.internal.failure.Reasons;
import io.claviger.internal.failure.Throttling;
import java.time.Duration;

/** Converts a failed read to the exception of the API. */
public final class ReadFailureConverter {
    private ReadFailureConverter() {}

    /** Returns the exception, which has the {@link DynamoOutcome.FailureCause} as its {@linkplain Reasons reason}. */
    public static ClavigerException toException(String subject, DynamoOutcome.Failed failed) {
        String message = subject + ": " + failed.message();
        return Reasons.attach(
                failed.cause() == DynamoOutcome.FailureCause.PERMANENT
                        ? new RejectedException(message)
                        : new UnavailableException(message),
                failed.cause());
    }

    /** Like {@link #toException}, for a single read. If it was throttled, jobs, pools and commands can retry it (SPEC K8). */
    public static ClavigerException toRetryable(String subject, DynamoOutcome.Failed failed, DynamoBackend backend) {
        ClavigerException failure = toException(subject, failed);
        return failed.cause() == DynamoOutcome.FailureCause.THROTTLED
                ? Throttling.THROTTLED_READ.attachTo(failure, Duration.ofNanos(backend.queryNanos()))
                : failure;
    }
}
