package io.claviger.shedlock;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.LockClient;
import io.claviger.server.ClavigerServer;
import java.io.BufferedReader;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.SimpleLock;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A node that is killed during a long job frees the job with its session, long before {@code lockAtMostFor}. */
@Timeout(60)
class CrashedNodeE2eTest {
    /** The session ends with its connection, so a pause of the machine does not end it. */
    private static final String SHORT_SESSION = "?session-ttl=0";

    private static final Duration PAUSE = Duration.ofMillis(20);

    private static LockConfiguration job() {
        return new LockConfiguration(Instant.now(), "nightly", Duration.ofHours(2), Duration.ZERO);
    }

    @Test
    void anotherNodeRunsTheJobOfAKilledOne() throws Exception {
        try (ClavigerServer server = ServerProviderTest.start();
                LockClient client = LockClient.connect(ServerProviderTest.address(server, ""))) {
            ClavigerLockProvider provider = new ClavigerLockProvider(client);
            Process node = new ProcessBuilder(
                            Path.of(System.getProperty("java.home"), "bin", "java")
                                    .toString(),
                            "-cp",
                            System.getProperty("java.class.path"),
                            Node.class.getName(),
                            ServerProviderTest.address(server, SHORT_SESSION))
                    .redirectError(ProcessBuilder.Redirect.INHERIT)
                    .start();
            try (BufferedReader output = node.inputReader()) {
                assertThat(output.readLine()).startsWith("locked");
                assertThat(provider.lock(job())).isEmpty();
            } finally {
                node.destroyForcibly().waitFor();
            }
            Optional<SimpleLock> lock = provider.lock(job());
            while (lock.isEmpty()) {
                Thread.sleep(PAUSE.toMillis());
                lock = provider.lock(job());
            }
            lock.get().unlock();
        }
    }

    /** Starts the job, and never ends it. */
    static final class Node {
        private Node() {}

        public static void main(String[] args) throws InterruptedException {
            LockClient client = LockClient.connect(args[0]);
            SimpleLock lock = new ClavigerLockProvider(client).lock(job()).orElseThrow();
            System.out.println("locked: " + lock);
            Thread.sleep(Long.MAX_VALUE);
        }
    }
}
