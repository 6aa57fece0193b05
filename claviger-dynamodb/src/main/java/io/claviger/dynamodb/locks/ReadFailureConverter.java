package io.claviger.dynamodb.locks;

import io.claviger.ClavigerException;
import io.claviger.RejectedException;
import io.claviger.UnavailableException;
import io.claviger.dynamodb.items.DynamoOutcome;
import io.claviger.internal.Reasons;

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
}
