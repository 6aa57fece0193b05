package io.claviger.dynamodb.sdk;

import java.io.IOException;
import java.nio.file.FileSystemException;
import java.util.Optional;
import software.amazon.awssdk.core.exception.SdkServiceException;

/**
 * A failure to get credentials, so the request was not sent. The message names the setting and the reason. The SDK's
 * providers throw the same exceptions as a request to the table does.
 */
public final class AwsCredentialsException extends RuntimeException {
    private static final long serialVersionUID = 1L;
    private static final int SERVER_ERROR = 500;

    public AwsCredentialsException(String message, Throwable cause) {
        super(message, cause);
    }

    /** Finds such an exception among a failure and its causes. */
    static Optional<AwsCredentialsException> in(Throwable failure) {
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            if (cause instanceof AwsCredentialsException found) {
                return Optional.of(found);
            }
        }
        return Optional.empty();
    }

    /** Returns the explanation, without a full stop. */
    public String explanation() {
        return String.valueOf(getMessage());
    }

    /**
     * Whether a retry may succeed: the service for the credentials gave no response, throttles or has an internal
     * error.
     */
    boolean isTransient() {
        for (Throwable cause = getCause(); cause != null; cause = cause.getCause()) {
            if (cause instanceof SdkServiceException response) {
                return response.isThrottlingException() || response.statusCode() >= SERVER_ERROR;
            } else if (cause instanceof IOException) {
                return !(cause instanceof FileSystemException);
            }
        }
        return false;
    }
}
