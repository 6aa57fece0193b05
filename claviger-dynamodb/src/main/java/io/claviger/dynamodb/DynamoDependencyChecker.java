package io.claviger.dynamodb;

import io.claviger.internal.RequiredModule;
import java.util.ArrayList;
import java.util.List;

/** Checks that the application has the modules that a client needs, before a class of one is loaded. */
final class DynamoDependencyChecker {
    private DynamoDependencyChecker() {}

    /**
     * Throws an {@code IllegalStateException} that names all missing modules.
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
    }
}
