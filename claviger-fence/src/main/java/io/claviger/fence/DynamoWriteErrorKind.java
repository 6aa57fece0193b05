package io.claviger.fence;

import java.util.regex.Pattern;
import software.amazon.awssdk.awscore.exception.AwsErrorDetails;
import software.amazon.awssdk.services.dynamodb.model.DynamoDbException;

/**
 * The reason why DynamoDB has refused a write. DynamoDB has one code for all invalid requests, so only the message
 * distinguishes them.
 */
enum DynamoWriteErrorKind {
    /** The request is invalid in a way that the fence's condition or attribute can cause. */
    INVALID_WITH_FENCE,
    /** Any other reason. */
    OTHER;

    private static final Pattern CAUSED_BY_FENCE = Pattern.compile("(?i)size|too many operators|overlap|fence");

    static DynamoWriteErrorKind of(DynamoDbException failed) {
        AwsErrorDetails details = failed.awsErrorDetails();
        if (details == null || !"ValidationException".equals(details.errorCode())) {
            return OTHER;
        }
        return CAUSED_BY_FENCE.matcher(String.valueOf(details.errorMessage())).find() ? INVALID_WITH_FENCE : OTHER;
    }
}
