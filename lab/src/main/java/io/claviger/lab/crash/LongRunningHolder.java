package io.claviger.lab.crash;

import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.NotHoldingException;
import io.claviger.client.RemoteConfig;
import io.claviger.kv.Value;
import java.io.IOException;
import java.time.Duration;
import java.util.function.Consumer;

/** A job that holds its lock through all rounds. Its session outlasts every outage, however slow the machine is. */
final class LongRunningHolder implements AutoCloseable {
    private static final String NAME = "job";
    private static final Duration SESSION_TTL = Duration.ofMinutes(10);

    private final LockClient client;
    private final Lease lease;

    /** Acquires the lock. Blocks until it is granted. */
    LongRunningHolder(String uri) throws InterruptedException {
        client = RemoteConfig.parse(uri).toBuilder()
                .sessionTtl(SESSION_TTL)
                .build()
                .connect();
        lease = client.lock(NAME).acquire();
    }

    /** Checks that the client and the server both know that the job holds its lock. */
    void check(Retrier retrier, Consumer<String> violations) throws IOException, InterruptedException {
        retrier.run("a write of the job", () -> write(violations));
    }

    private void write(Consumer<String> violations) {
        try {
            client.keyValues().ifHolding(lease).put(NAME, Value.text("running"));
            if (!lease.isValid()) {
                violations.accept("S12: the lease of the job is no longer valid");
            }
        } catch (NotHoldingException lost) {
            violations.accept("S12: the job has lost its lock: " + lost.getMessage());
        }
    }

    @Override
    public void close() {
        // If the end of the session got lost in an election, the lock would stay for minutes.
        lease.release();
        client.close();
    }
}
