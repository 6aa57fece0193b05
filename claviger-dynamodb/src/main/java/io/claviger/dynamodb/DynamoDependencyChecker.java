package io.claviger.dynamodb;

import io.claviger.dynamodb.items.LinkageErrorFormatter;
import io.claviger.internal.failure.RequiredModule;
import java.util.ArrayList;
import java.util.List;

/** Checks that the application has the modules that a client needs, before a class of one is loaded. */
final class DynamoDependencyChecker {
    /** The oldest version of the AWS SDK that {@code lab/platforms} tests. */
    private static final String OLDEST_SDK = "2.29";

    /** A class that every request needs, and that the SDK has since 2.26. */
    private static final String OF_NEWER_SDKS = "software.amazon.awssdk.awscore.retry.AwsRetryStrategy";

    private DynamoDependencyChecker() {}

    /**
     * Throws an {@code IllegalStateException} that names all missing modules, or the version of the SDK that is needed.
     *
     * @param opensSdkClient false if the caller brings an SDK client, with any HTTP client
     * @param readsJson whether items may hold values in JSON
     */
    static void check(boolean opensSdkClient, boolean readsJson) {
        List<RequiredModule> required = new ArrayList<>(List.of(RequiredModule.AWS_SDK, RequiredModule.SLF4J));
        if (opensSdkClient) {
            required.addAll(List.of(RequiredModule.LOGGING, RequiredModule.AWS_NETTY, RequiredModule.NETTY_HTTP2));
        }
        if (readsJson) {
            required.add(RequiredModule.GSON);
        }
        RequiredModule.check(
                "claviger-dynamodb", DynamoDependencyChecker.class, required.toArray(new RequiredModule[0]));
        try {
            var unused = Class.forName(OF_NEWER_SDKS, false, DynamoDependencyChecker.class.getClassLoader());
        } catch (ClassNotFoundException | LinkageError olderSdk) {
            throw new IllegalStateException(
                    "claviger-dynamodb needs the AWS SDK for Java " + OLDEST_SDK
                            + " or newer, but this application has an"
                            + " older one. Raise the version of software.amazon.awssdk:bom, or of the BOM that imports it",
                    olderSdk);
        }
    }

    /** Returns an exception with the remedy if mixed versions of the SDK have caused an error. Rethrows any other error. */
    static IllegalStateException explain(LinkageError error) {
        return new IllegalStateException(LinkageErrorFormatter.explain(error).orElseThrow(() -> error), error);
    }
}
