package io.claviger.dynamodb.sdk;

import io.claviger.backend.UserCallbacks;
import io.claviger.dynamodb.items.DynamoOutcome;
import io.claviger.dynamodb.items.DynamoOutcome.WriteEffect;
import io.claviger.dynamodb.items.DynamoOutcome.FailureCause;
import java.util.Arrays;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CancellationException;
import software.amazon.awssdk.awscore.exception.AwsErrorDetails;
import software.amazon.awssdk.awscore.exception.AwsServiceException;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.services.dynamodb.model.ResourceNotFoundException;

/** Converts the SDK's exceptions to outcomes of a write, with a message for users. */
public final class SdkFailures {
    /** The codes of errors and of cancelled transactions that mean that another write is using the item. */
    private static final Set<String> CONFLICTS =
            Set.of("TransactionConflictException", "ReplicatedWriteConflictException", "TransactionConflict");

    /** The codes of throttling that the SDK does not know as such. */
    private static final Set<String> THROTTLING =
            Set.of("LimitExceededException", "ThrottlingError", "ProvisionedThroughputExceeded");

    /** The error code while an earlier copy of the same transaction is still running. */
    private static final String UNDER_WAY = "TransactionInProgressException";

    private static final Set<String> DENIALS = Set.of(
            "AccessDeniedException",
            "UnrecognizedClientException",
            "InvalidSignatureException",
            "IncompleteSignatureException",
            "MissingAuthenticationTokenException",
            "MissingAuthenticationToken",
            "ExpiredTokenException");

    /** The network code reports a status of 600 or more for a response that is not HTTP. */
    private static final int NO_STATUS = 600;

    private SdkFailures() {}

    /** Whether an earlier attempt may have taken effect: the SDK has sent the request before, and DynamoDB has not refused it. */
    static boolean mayBeRepeated(Throwable failure) {
        Integer attempts = failure instanceof SdkException known ? known.numAttempts() : null;
        long refused = Arrays.stream(failure.getSuppressed())
                .filter(attempt -> SdkProblem.of(attempt) == SdkProblem.REFUSED_ATTEMPT)
                .count();
        return attempts != null && attempts - 1 > refused;
    }

    public static DynamoOutcome.Failed failed(Throwable wrapped, String table) {
        if (isMissingTable(wrapped)) {
            return refused(UserCallbacks.cause(wrapped), "there is no table '" + table + "'");
        }
        return failedAt(wrapped, "the table '" + table + "'");
    }

    /**
     * Converts an exception as {@link #failed} does, for any part of the service.
     *
     * @param place the name of that part within a sentence
     */
    public static DynamoOutcome.Failed failedAt(Throwable wrapped, String place) {
        Throwable failure = UserCallbacks.cause(wrapped);
        Optional<SignInException> signIn = SignInException.in(failure);
        if (signIn.isPresent()) {
            return signIn.get().isTransient()
                    ? unsent(failure, signIn.get().line())
                    : refused(failure, signIn.get().line());
        } else if (failure instanceof AwsServiceException answer) {
            return answered(answer, place);
        } else if (SdkProblem.of(failure) == SdkProblem.NO_CREDENTIALS) {
            return refused(failure, NoCredentials.line(failure));
        } else if (isClosed(failure)) {
            return new DynamoOutcome.Failed(WriteEffect.HOPELESS, "the client of DynamoDB is closed");
        }
        return new DynamoOutcome.Failed(WriteEffect.PERHAPS_DONE, "no response from " + place + ": " + NoAnswer.reason(failure));
    }

    private static DynamoOutcome.Failed answered(AwsServiceException answer, String place) {
        AwsErrorDetails details = answer.awsErrorDetails();
        String code = details == null || details.errorCode() == null ? "" : details.errorCode();
        String given = details == null ? "" : Objects.toString(details.errorMessage(), "");
        String said = given.isEmpty() ? "without a reason" : given;
        if (code.equals(UNDER_WAY)) {
            return new DynamoOutcome.Failed(
                    WriteEffect.PERHAPS_DONE, FailureCause.CONFLICT, place + " has not finished yet (" + code + ")");
        } else if (DENIALS.contains(code)) {
            return refused(answer, "access to " + place + " is denied (" + code + "): " + said);
        } else if (answer.isThrottlingException() || isBusy(code)) {
            return busy(answer, code, place);
        } else if (answer.statusCode() >= 500 && answer.statusCode() < NO_STATUS) {
            String how = given.isEmpty() ? "HTTP status " + answer.statusCode() : given;
            return new DynamoOutcome.Failed(WriteEffect.PERHAPS_DONE, FailureCause.TRANSIENT, place + " is in trouble: " + how);
        } else if (code.isEmpty()) {
            return refused(answer, noDynamo("HTTP status " + answer.statusCode()));
        } else if (SdkProblem.of(answer) == SdkProblem.ITEM_TOO_LARGE) {
            return refused(answer, "the item would be longer than the 400 KB that DynamoDB allows");
        }
        return refused(answer, place + " refuses (" + code + "): " + said);
    }

    /** Returns the outcome of a transaction that was cancelled for another reason than its conditions. */
    static DynamoOutcome.Failed cancelled(Throwable failure, String code, String said, String table) {
        String place = "the table '" + table + "'";
        return isBusy(code) ? busy(failure, code, place) : refused(failure, place + " refuses (" + code + "): " + said);
    }

    private static boolean isBusy(String code) {
        return CONFLICTS.contains(code) || THROTTLING.contains(code);
    }

    private static DynamoOutcome.Failed busy(Throwable failure, String code, String place) {
        // An earlier attempt may have taken effect although its response was lost.
        WriteEffect kind = mayBeRepeated(failure) ? WriteEffect.PERHAPS_DONE : WriteEffect.NOT_DONE;
        return CONFLICTS.contains(code)
                ? new DynamoOutcome.Failed(
                        kind, FailureCause.CONFLICT, "another write is using the item in " + place + " (" + code + ")")
                : new DynamoOutcome.Failed(kind, FailureCause.TRANSIENT, place + " throttles requests (" + code + ")");
    }

    private static DynamoOutcome.Failed unsent(Throwable failure, String message) {
        return new DynamoOutcome.Failed(
                mayBeRepeated(failure) ? WriteEffect.PERHAPS_DONE : WriteEffect.NOT_DONE, FailureCause.TRANSIENT, message);
    }

    /** Returns the outcome of a refusal that a retry would not change. The write had no effect, unless an earlier attempt got no response. */
    private static DynamoOutcome.Failed refused(Throwable failure, String message) {
        return new DynamoOutcome.Failed(
                mayBeRepeated(failure) ? WriteEffect.PERHAPS_DONE : WriteEffect.HOPELESS, FailureCause.PERMANENT, message);
    }

    /** Returns the message for a response that does not come from DynamoDB, but from another server or a proxy. */
    public static String noDynamo(String answer) {
        return "what answers at the endpoint is no DynamoDB (" + answer + "); see whether the endpoint is right";
    }

    /** Whether the request failed because the SDK client is closed. */
    static boolean isClosed(Throwable failure) {
        return failure instanceof IllegalStateException
                && !(failure instanceof CancellationException)
                && !NoAnswer.isOfNetty(failure);
    }

    /** Whether a request about a table failed because there is no such table. */
    public static boolean isMissingTable(Throwable wrapped) {
        return UserCallbacks.cause(wrapped) instanceof ResourceNotFoundException;
    }
}
