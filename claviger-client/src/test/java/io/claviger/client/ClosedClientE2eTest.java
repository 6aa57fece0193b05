package io.claviger.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.LockClient;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests that closed clients do not delay the exit of a JVM. The JVM would wait 0.3 s for a thread in a selector. */
@Timeout(60)
class ClosedClientE2eTest {
    private static final long PATIENCE_SECONDS = 20;

    @Test
    void theBackgroundThreadLeavesItsSelector() throws Exception {
        try (RunningServer server = new RunningServer()) {
            // A JVM of its own, because all clients of a JVM share the thread.
            Process program = new ProcessBuilder(
                            Path.of(System.getProperty("java.home"), "bin", "java")
                                    .toString(),
                            "-cp",
                            System.getProperty("java.class.path"),
                            Program.class.getName(),
                            "claviger://" + RunningServer.address(server.socket()))
                    .redirectErrorStream(true)
                    .start();
            assertThat(new String(program.getInputStream().readAllBytes(), StandardCharsets.UTF_8))
                    .containsSubsequence("first client: WAITING", "second client: WAITING");
        }
    }

    /** Uses two clients, one after the other. Prints the state of the background thread after each. */
    static final class Program {
        private Program() {}

        public static void main(String[] args) throws InterruptedException {
            try (LockClient client = LockClient.connect(args[0])) {
                client.lock("blocking").acquire().release();
            }
            System.out.println("first client: " + awaitParked());
            try (LockClient client = LockClient.connect(args[0])) {
                client.lock("asynchronous").acquireAsync().join();
            }
            System.out.println("second client: " + awaitParked());
        }

        private static Thread.State awaitParked() throws InterruptedException {
            Thread background = Thread.getAllStackTraces().keySet().stream()
                    .filter(thread -> thread.getName().equals("claviger-client"))
                    .findAny()
                    .orElseThrow();
            long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(PATIENCE_SECONDS);
            Thread.State state = background.getState();
            while (state != Thread.State.WAITING && System.nanoTime() - deadline < 0) {
                Thread.sleep(10);
                state = background.getState();
            }
            return state;
        }
    }
}
