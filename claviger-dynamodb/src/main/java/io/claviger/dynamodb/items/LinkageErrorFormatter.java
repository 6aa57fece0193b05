package io.claviger.dynamodb.items;

import java.util.Optional;

/**
 * Explains a linkage error between the modules of the AWS SDK. Many mixtures of their versions work, so nothing checks
 * the versions in advance.
 */
public final class LinkageErrorFormatter {
    private static final String SDK = "software.amazon.awssdk.";

    private LinkageErrorFormatter() {}

    /** Returns the error and its remedy without a full stop, if a failure or one of its causes is such an error. */
    public static Optional<String> explain(Throwable failure) {
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            if (cause instanceof LinkageError error && concernsSdk(error)) {
                return Optional.of("the modules of the AWS SDK do not fit together (" + error
                        + "). Import the BOM software.amazon.awssdk:bom, which gives them all the same version");
            }
        }
        return Optional.empty();
    }

    private static boolean concernsSdk(LinkageError error) {
        return String.valueOf(error.getMessage()).replace('/', '.').contains(SDK);
    }
}
