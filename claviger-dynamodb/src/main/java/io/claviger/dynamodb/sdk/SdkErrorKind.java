package io.claviger.dynamodb.sdk;

import java.io.IOException;
import java.util.regex.Pattern;
import software.amazon.awssdk.awscore.exception.AwsErrorDetails;
import software.amazon.awssdk.awscore.exception.AwsServiceException;
import software.amazon.awssdk.core.exception.SdkClientException;

/** A problem for which DynamoDB and its SDK have neither a class nor a code, but only a message. No other class decides by those messages. */
enum SdkErrorKind {
    /** The item would exceed DynamoDB's limit. */
    ITEM_TOO_LARGE,
    /** The SDK found no credentials. */
    NO_CREDENTIALS,
    /** The connection was closed before the response came. */
    CLOSED_BEFORE_RESPONSE,
    /** The SDK's note of an earlier attempt that got status 400, as a throttled one does. It had no effect. */
    REFUSED_ATTEMPT,
    /** Any other problem. */
    OTHER;

    private static final Pattern REFUSED = Pattern.compile(
            "(?s)Request attempt \\d+ failure: .*\\(Service: \\w+, Status Code: 400, [^()]*\\)( \\(SDK Attempt Count: \\d+\\))?");

    /** Returns the problem of this exception itself, not that of its causes. */
    static SdkErrorKind of(Throwable failure) {
        if (failure instanceof AwsServiceException response) {
            AwsErrorDetails details = response.awsErrorDetails();
            return details != null && String.valueOf(details.errorMessage()).contains("Item size")
                    ? ITEM_TOO_LARGE
                    : OTHER;
        }
        String text = String.valueOf(failure.getMessage());
        if (failure instanceof SdkClientException && REFUSED.matcher(text).matches()) {
            return REFUSED_ATTEMPT;
        }
        if (failure instanceof SdkClientException && text.contains("credentials")) {
            return NO_CREDENTIALS;
        }
        if (failure instanceof IOException && text.startsWith("The connection was closed during the request")) {
            return CLOSED_BEFORE_RESPONSE;
        }
        return OTHER;
    }
}
