package io.claviger.client;

import static io.claviger.fixtures.Await.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.LockClient;
import io.claviger.fixtures.Program;
import io.claviger.fixtures.server.TestServer;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests that closed clients do not delay the exit of a JVM. The JVM would wait 0.3 s for a thread in a selector. */
@Timeout(60)
class ClosedClientE2eTest {
    private static final long PATIENCE_SECONDS = 20;

    @Test
    void theBackgroundThreadLeavesItsSelector() throws Exception {
        try (TestServer server = TestServer.start()) {
            // A JVM of its own, because all clients of a JVM share the thread.
            Program.Result program =
                    Program.java(TwoClients.class, server.url()).mergeErr().run();
            assertThat(program.out()).containsSubsequence("first client: WAITING", "second client: WAITING");
        }
    }

    /** Uses two clients, one after the other. Prints the state of the background thread after each. */
    static final class TwoClients {
        private TwoClients() {}

        public static void main(String[] args) throws InterruptedException {
            try (LockClient client = LockClient.connect(args[0])) {
                client.lock("blocking").acquire().release();
            }
            System.out.println("first client: " + parkedState());
            try (LockClient client = LockClient.connect(args[0])) {
                client.lock("asynchronous").acquireAsync().join();
            }
            System.out.println("second client: " + parkedState());
        }

        private static Thread.State parkedState() {
            Thread background = Thread.getAllStackTraces().keySet().stream()
                    .filter(thread -> thread.getName().equals("claviger-client"))
                    .findAny()
                    .orElseThrow();
            return await().atMost(Duration.ofSeconds(PATIENCE_SECONDS))
                    .until(background::getState, Thread.State.WAITING::equals);
        }
    }
}
