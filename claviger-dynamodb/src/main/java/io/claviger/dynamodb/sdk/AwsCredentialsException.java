package io.claviger.dynamodb.sdk;

import java.io.IOException;
import java.nio.file.FileSystemException;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeoutException;
import software.amazon.awssdk.core.exception.SdkServiceException;

/**
 * A failure to get credentials, so the request was not sent. The message names the setting and the reason. The SDK's
 * providers throw the same exceptions as a request to the table does.
 */
public final class AwsCredentialsException extends RuntimeException {
    private static final long serialVersionUID = 1L;
    private static final int SERVER_ERROR = 500;

    /** The exception of STS if it cannot reach the issuer of a web identity. Its module is optional. */
    private static final String NO_IDENTITY_PROVIDER = "IdpCommunicationErrorException";

    /** The classes that read files, start a {@code credential_process}, and parse their JSON. */
    private static final List<String> LOCAL_READERS =
            List.of("java.nio.file.Files", "java.lang.ProcessBuilder", "software.amazon.awssdk.thirdparty.jackson.");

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

    /** Whether a retry may succeed: the service for the credentials gave no response, or {@link #isServiceInTrouble}. */
    public static boolean isOutage(Throwable failure) {
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            if (cause instanceof SdkServiceException) {
                return isServiceInTrouble(cause);
            } else if (cause instanceof TimeoutException) {
                return true;
            } else if (cause instanceof IOException failed) {
                return !isLocal(failed);
            }
        }
        return false;
    }

    /** Whether the service for the credentials has responded that it throttles, or has an error of its own. */
    public static boolean isServiceInTrouble(Throwable failure) {
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            if (cause instanceof SdkServiceException response) {
                return response.isThrottlingException()
                        || response.statusCode() >= SERVER_ERROR
                        || response.getClass().getSimpleName().equals(NO_IDENTITY_PROVIDER);
            }
        }
        return false;
    }

    /** The class of an exception does not tell a file that is a directory from a broken connection, so its origin must. */
    private static boolean isLocal(IOException failure) {
        return failure instanceof FileSystemException
                || Arrays.stream(failure.getStackTrace())
                        .anyMatch(frame -> LOCAL_READERS.stream().anyMatch(frame.getClassName()::startsWith));
    }
}
