package io.claviger.server;

import io.claviger.fixtures.server.LateSequencer;
import java.time.Duration;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * Starts the servers of tests. If a test class has this extension, the engine of its servers replies up to 5 ms late,
 * as with a disk or a cluster. Other test classes get the normal server, which replies at once.
 */
public final class LateAnswers implements BeforeAllCallback, AfterAllCallback {
    /** The longest delay of a reply. */
    public static final Duration MAX_DELAY = Duration.ofMillis(5);

    private static volatile boolean late;

    /** Starts a server whose replies are late if the running test class has requested that. */
    public static ClavigerServer start(ServerConfig config) {
        return late ? start(config, 0) : started(() -> ClavigerServer.start(config));
    }

    /** Starts a server with late replies. Some commands fail, and it is unknown whether they were applied. */
    public static ClavigerServer start(ServerConfig config, int failuresPerMille) {
        long seed = Long.getLong("claviger.seed", System.nanoTime());
        System.out.println("LateSequencer: -Dclaviger.seed=" + seed);
        return started(() -> ClavigerServer.start(
                config, executor -> new LateSequencer(executor, seed, MAX_DELAY, failuresPerMille)));
    }

    private interface Start {
        ClavigerServer run() throws ServerStartException;
    }

    private static ClavigerServer started(Start start) {
        try {
            return start.run();
        } catch (ServerStartException failed) {
            throw new IllegalStateException(failed);
        }
    }

    @Override
    public void beforeAll(ExtensionContext context) {
        late = true;
    }

    @Override
    public void afterAll(ExtensionContext context) {
        late = false;
    }
}
