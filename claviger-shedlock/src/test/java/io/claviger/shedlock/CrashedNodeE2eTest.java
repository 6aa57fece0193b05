package io.claviger.shedlock;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.LockClient;
import io.claviger.fixtures.Program;
import io.claviger.fixtures.server.TestServer;
import java.time.Duration;
import java.time.Instant;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.SimpleLock;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A node that is killed during a long job keeps other nodes from running it until {@code lockAtMostFor}. */
@Timeout(60)
class CrashedNodeE2eTest {
    /** The session ends with its connection, so a pause of the machine does not end it. */
    private static final String SHORT_SESSION = "?session-ttl=0";

    private static LockConfiguration job() {
        return new LockConfiguration(Instant.now(), "nightly", Duration.ofHours(2), Duration.ZERO);
    }

    @Test
    void anotherNodeSkipsTheJobOfAKilledOne() throws InterruptedException {
        try (TestServer server = TestServer.start();
                LockClient client = LockClient.connect(server.url())) {
            ClavigerLockProvider provider = new ClavigerLockProvider(client);
            try (Program node = Program.java(Node.class, server.url() + SHORT_SESSION)
                    .inheritErr()
                    .start()) {
                assertThat(node.firstLine()).startsWith("locked");
                assertThat(provider.lock(job())).isEmpty();
                node.kill();
            }
            client.lock("nightly").acquire().close();
            assertThat(provider.lock(job())).isEmpty();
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
