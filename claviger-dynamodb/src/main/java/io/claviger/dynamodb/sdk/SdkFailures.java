package io.claviger.dynamodb.sdk;

import io.claviger.dynamodb.items.Outcome;
import io.claviger.dynamodb.items.Outcome.Kind;
import io.claviger.spi.Callbacks;
import java.util.Objects;
import java.util.Set;
import software.amazon.awssdk.awscore.exception.AwsErrorDetails;
import software.amazon.awssdk.awscore.exception.AwsServiceException;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.services.dynamodb.model.ResourceNotFoundException;

/** Converts the SDK's exceptions to outcomes of a write, with a message for users. */
public final class SdkFailures {
    private static final Set<String> CONFLICTS =
            Set.of("TransactionConflictException", "ReplicatedWriteConflictException", "LimitExceededException");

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

    /** Returns how many times the request was sent; at least 1. */
    static int attempts(Throwable failure) {
        Integer attempts = failure instanceof SdkException known ? known.numAttempts() : null;
        return attempts == null ? 1 : attempts;
    }

    public static Outcome.Failed failed(Throwable wrapped, String table) {
        if (isMissingTable(wrapped)) {
            return refused(Callbacks.cause(wrapped), "there is no table '" + table + "'");
        }
        return failedAt(wrapped, "the table '" + table + "'");
    }

    /**
     * Converts an exception as {@link #failed} does, for any part of the service.
     *
     * @param place the name of that part within a sentence
     */
    public static Outcome.Failed failedAt(Throwable wrapped, String place) {
        Throwable failure = Callbacks.cause(wrapped);
        if (failure instanceof AwsServiceException answer) {
            return answered(answer, place);
        } else if (SdkProblem.of(failure) == SdkProblem.NO_CREDENTIALS) {
            return refused(failure, NoCredentials.line(failure));
        } else if (isClosed(failure)) {
            return new Outcome.Failed(Kind.HOPELESS, "the client of DynamoDB is closed");
        }
        return new Outcome.Failed(Kind.PERHAPS_DONE, "no response from " + place + ": " + NoAnswer.reason(failure));
    }

    private static Outcome.Failed answered(AwsServiceException answer, String place) {
        AwsErrorDetails details = answer.awsErrorDetails();
        String code = details == null || details.errorCode() == null ? "" : details.errorCode();
        String given = details == null ? "" : Objects.toString(details.errorMessage(), "");
        String said = given.isEmpty() ? "without a reason" : given;
        if (code.equals(UNDER_WAY)) {
            return new Outcome.Failed(Kind.PERHAPS_DONE, place + " has not finished yet (" + code + ")");
        } else if (DENIALS.contains(code)) {
            return refused(answer, "access to " + place + " is denied (" + code + "): " + said);
        } else if (answer.isThrottlingException() || CONFLICTS.contains(code)) {
            // An earlier attempt may have taken effect although its response was lost.
            Kind kind = attempts(answer) > 1 ? Kind.PERHAPS_DONE : Kind.NOT_DONE;
            return new Outcome.Failed(kind, place + " throttles requests (" + code + ")");
        } else if (answer.statusCode() >= 500 && answer.statusCode() < NO_STATUS) {
            String how = given.isEmpty() ? "HTTP status " + answer.statusCode() : given;
            return new Outcome.Failed(Kind.PERHAPS_DONE, place + " is in trouble: " + how);
        } else if (code.isEmpty()) {
            return refused(answer, noDynamo("HTTP status " + answer.statusCode()));
        } else if (SdkProblem.of(answer) == SdkProblem.ITEM_TOO_LARGE) {
            return refused(answer, "the item would be longer than the 400 KB that DynamoDB allows");
        }
        return refused(answer, place + " refuses (" + code + "): " + said);
    }

    /** Returns the outcome of a refusal that a retry would not change. The write had no effect, unless an earlier attempt got no response. */
    private static Outcome.Failed refused(Throwable failure, String message) {
        return new Outcome.Failed(attempts(failure) > 1 ? Kind.PERHAPS_DONE : Kind.HOPELESS, message);
    }

    /** Returns the message for a response that does not come from DynamoDB, but from another server or a proxy. */
    public static String noDynamo(String answer) {
        return "what answers at the endpoint is no DynamoDB (" + answer + "); see whether the endpoint is right";
    }

    /** Whether the request failed because the SDK client is closed. */
    static boolean isClosed(Throwable failure) {
        return failure instanceof IllegalStateException && !NoAnswer.isOfNetty(failure);
    }

    /** Whether a request about a table failed because there is no such table. */
    public static boolean isMissingTable(Throwable wrapped) {
        return Callbacks.cause(wrapped) instanceof ResourceNotFoundException;
    }
}
