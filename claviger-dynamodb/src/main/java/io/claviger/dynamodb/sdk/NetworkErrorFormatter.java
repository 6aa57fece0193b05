package io.claviger.dynamodb.sdk;

import io.claviger.dynamodb.items.LinkageErrorFormatter;
import java.net.ConnectException;
import java.net.UnknownHostException;
import java.security.cert.CertificateException;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeoutException;
import java.util.regex.Pattern;
import javax.net.ssl.SSLException;
import software.amazon.awssdk.core.exception.ApiCallAttemptTimeoutException;
import software.amazon.awssdk.core.exception.ApiCallTimeoutException;

/** Explains in a few words why a request got no response. The SDK's own messages need knowledge of its internals. */
public final class NetworkErrorFormatter {
    private static final int MAX_LENGTH = 200;
    private static final Pattern COUNT = Pattern.compile(" \\(SDK Attempt Count: \\d+\\)$");
    private static final Pattern PREFIX = Pattern.compile("^Unable to execute HTTP request: ");

    /** The SDK's exception for malformed JSON. Its package is internal to the SDK, so only the class name is compared. */
    private static final String NO_JSON = "JsonParseException";

    private static final String NETTY = "io.netty.";

    private NetworkErrorFormatter() {}

    /** Returns the reason, without a full stop. */
    static String reason(Throwable failure) {
        Optional<Throwable> proxied = ProxiedRequestException.in(failure);
        if (proxied.isPresent()) {
            return reason(Objects.requireNonNull(proxied.get().getCause())) + " ("
                    + proxied.get().getMessage() + ")";
        }
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            Optional<String> known = knownReason(cause);
            if (known.isPresent()) {
                return known.get();
            }
        }
        return LinkageErrorFormatter.explain(failure)
                .orElseGet(() -> isNettyFailure(failure)
                        ? "the connection failed"
                        : shortened(String.valueOf(failure.getMessage())));
    }

    /**
     * Whether the failure comes from Netty itself, for example when a connection is closed while it is being opened.
     * Netty's messages do not help users.
     */
    public static boolean isNettyFailure(Throwable failure) {
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            StackTraceElement[] stack = cause.getStackTrace();
            if (cause.getClass().getName().startsWith(NETTY)
                    || (stack.length > 0 && stack[0].getClassName().startsWith(NETTY))) {
                return true;
            }
        }
        return false;
    }

    /** Whether the certificate of the other side was refused. */
    public static boolean isUntrusted(Throwable failure) {
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            if (cause instanceof CertificateException) {
                return true;
            }
        }
        return false;
    }

    /** Whether the request ran into its timeout. */
    public static boolean isTimeout(Throwable failure) {
        return failure instanceof ApiCallTimeoutException || failure instanceof ApiCallAttemptTimeoutException;
    }

    private static Optional<String> knownReason(Throwable cause) {
        String message = String.valueOf(cause.getMessage());
        if (cause instanceof UnknownHostException) {
            return Optional.of("there is no host of the name " + message.split(":", 2)[0]);
        } else if (isTimeout(cause)) {
            return Optional.of("the request timed out");
        } else if (cause instanceof TimeoutException) {
            return Optional.of(
                    "no connection in time; finding its host may take too long, or too many requests are under way");
        } else if (cause instanceof ConnectException) {
            // Java puts a slash before an address without a host name.
            return Optional.of("no connection: " + shortened(message.replace(": /", ": ")));
        } else if (cause instanceof SSLException && isUntrusted(cause)) {
            return Optional.of(
                    "its certificate is not trusted (" + shortened(message).split(": ", 2)[0]
                            + "). Check the endpoint, and name its CA with AWS_CA_BUNDLE");
        } else if (cause instanceof SSLException) {
            return Optional.of("no TLS with it: " + shortened(message)
                    + "; an endpoint without TLS begins with http://, not https://");
        } else if (cause.getClass().getSimpleName().equals(NO_JSON)) {
            return Optional.of(SdkExceptionClassifier.notDynamoDbMessage("it does not write JSON"));
        } else if (SdkErrorKind.of(cause) == SdkErrorKind.CLOSED_BEFORE_RESPONSE) {
            return Optional.of("the connection was closed before it came");
        }
        return Optional.empty();
    }

    /** Returns the first line of a message, without the SDK's additions, and cut if it is too long. */
    static String shortened(String message) {
        String first = PREFIX.matcher(
                        COUNT.matcher(message.lines().findFirst().orElse("")).replaceFirst(""))
                .replaceFirst("");
        return first.length() <= MAX_LENGTH ? first : first.substring(0, MAX_LENGTH) + "…";
    }
}
