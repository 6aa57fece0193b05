package io.claviger.server.ldlm;

import static io.claviger.fixtures.Await.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.fixtures.Program;
import io.claviger.fixtures.server.TestServer;
import io.claviger.ldlm.LdlmClient;
import io.claviger.ldlm.LdlmLock;
import io.claviger.ldlm.LdlmOptions;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests that a process with a held lock can end, and that its lock is released. */
@Timeout(60)
class LdlmProcessE2eTest {
    private static final Duration HOUR = Duration.ofHours(1);

    /**
     * A program that returns from {@code main} while its lock is still renewed in the background. It closes nothing.
     */
    static final class Holder {
        private Holder() {}

        /** Acquires a lock from the server at the given address. */
        public static void main(String[] arguments) throws Exception {
            LdlmClient client = LdlmClient.connect(arguments[0]);
            LdlmLock lock = client.lockAsync("x", LdlmOptions.DEFAULT.withLockTimeout(HOUR))
                    .get();
            System.out.println(lock);
        }
    }

    @Test
    void aProcessWithALockExits_andItsLockIsReleased() throws Exception {
        try (TestServer server = TestServer.builder().withoutText().grpc().start();
                LdlmClient next =
                        LdlmClient.connect("localhost:" + server.grpc().getPort())) {
            Program holder = Program.java(
                            Holder.class, "localhost:" + server.grpc().getPort())
                    .keepInputOpen()
                    .start();
            assertThat(holder.firstLine()).isEqualTo("LdlmLock['x', locked]");
            await("the exit").atMost(Duration.ofSeconds(30)).until(() -> !holder.isAlive());
            assertThat(holder.status()).isZero();
            assertThat(next.lock("x").isLocked()).isTrue();
        }
    }
}
