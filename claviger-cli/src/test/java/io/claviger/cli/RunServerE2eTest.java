package io.claviger.cli;

import static io.claviger.fixtures.Await.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.fixtures.Program;
import io.claviger.fixtures.server.TestServer;
import io.claviger.testkit.internal.FreePorts;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests {@code claviger run} and {@code hold} as separate processes with a server. */
class RunServerE2eTest {
    @TempDir
    @SuppressWarnings("NullAway.Init") // set by JUnit
    private Path directory;

    @SuppressWarnings("NullAway.Init") // set before each test
    private TestServer server;

    @SuppressWarnings("NullAway.Init") // set before each test
    private String url;

    @BeforeEach
    void start() throws Exception {
        server = TestServer.start();
        url = server.url();
    }

    @AfterEach
    void stop() {
        server.close();
    }

    private Program claviger(String... args) throws Exception {
        return CliPrograms.start("claviger", Map.of("CLAVIGER_URL", url), args);
    }

    private Path file(String name) {
        return directory.resolve(name);
    }

    @Test
    void twoRunsExcludeEachOther_andTokensGrow() throws Exception {
        try (Program first = claviger(
                "run",
                "n",
                "--",
                "sh",
                "-c",
                "echo $CLAVIGER_TOKEN; touch " + file("up") + "; until [ -e " + file("go")
                        + " ]; do sleep 0.05; done")) {
            await("the first runs").until(() -> Files.exists(file("up")));
            Program.Result refused =
                    claviger("run", "--no-wait", "n", "--", "true").await();
            assertThat(refused.status()).isEqualTo(123);
            assertThat(refused.err()).matches("claviger run: n is taken: sh on \\S+ \\(pid \\d+\\), for \\d+s\n");
            try (Program second = claviger("--url", url, "run", "n", "--", "sh", "-c", "echo $CLAVIGER_TOKEN")) {
                Files.createFile(file("go"));
                Program.Result one = first.await();
                Program.Result two = second.await();
                assertThat(one.status() + two.status())
                        .as(one.err() + two.err())
                        .isZero();
                assertThat(Long.parseLong(two.out().strip()))
                        .isGreaterThan(Long.parseLong(one.out().strip()));
                assertThat(one.err() + two.err()).isEmpty();
            }
        }
    }

    @Test
    void S15_aSecondHostIsToldWhoHadTheLock_andForHowLongItStaysTaken() throws Exception {
        assertThat(claviger("run", "--at-least=1h", "n", "--", "true").await())
                .isEqualTo(new Program.Result(0, "", ""));
        Program.Result second =
                claviger("run", "--no-wait", "--at-least=1h", "n", "--", "true").await();
        assertThat(second.status()).isEqualTo(123);
        assertThat(second.err())
                .matches("claviger run: n is taken: true on \\S+ \\(pid \\d+\\) has ended, but keeps it for another "
                        + "59m \\d\\ds \\(--at-least\\)\n");
    }

    @Test
    void holdAndKillOfIt() throws Exception {
        try (Program hold = claviger("hold", "--session-ttl=0", "n").awaitOut("\n");
                LockClient client = LockClient.connect(url)) {
            assertThat(client.lock("n").tryAcquire()).isEmpty();
            assertThat(hold.signal("KILL").status()).isEqualTo(137);
            try (Lease next = client.lock("n").acquire()) {
                assertThat(next.isValid()).isTrue();
            }
        }
        Program hold = claviger("hold", "--label", "night shift", "n").awaitOut("\n");
        assertThat(claviger("why", "n").await().out()).contains("night shift");
        Program.Result result = hold.signal("TERM").await();
        assertThat(result.status()).as(result.err()).isZero();
        assertThat(result.out()).matches("held n token \\d+\n");
        assertThat(result.err()).isEmpty();
    }

    @Test
    @Tag("full") // waits for the end of a session; RunLossE2eTest has the same in virtual time
    void serverThatGoesAway_stopsTheCommandInTime() throws Exception {
        String script = "trap 'echo term; exit 0' TERM; touch " + file("up") + "; while :; do sleep 0.05; done";
        try (Program run = claviger("run", "--session-ttl=12s", "--grace=3s", "n", "--", "sh", "-c", script)) {
            await("the command runs").until(() -> Files.exists(file("up")));
            server.close();
            Program.Result result = run.await();
            assertThat(result.status()).isEqualTo(122);
            assertThat(result.out()).isEqualTo("term\n");
            assertThat(result.err())
                    .startsWith("claviger run: ")
                    .contains("'n'", "Stopping the command")
                    .doesNotContain("Exception", "WARNING: io", "\tat ");
        }
    }

    @Test
    void noServerIs125_inOneLine() throws Exception {
        int port = FreePorts.next();
        Program.Result result = claviger(
                        "run", "--url", "claviger://127.0.0.1:" + port, "--connect-timeout", "500ms", "n", "--", "true")
                .await();
        assertThat(result.status()).isEqualTo(125);
        assertThat(result.err())
                .startsWith("claviger run: ")
                .contains("127.0.0.1:" + port)
                .hasLineCount(1);
    }

    @Test
    @Tag("full")
    void urlThatIsNoneIs2_inOneLine() throws Exception {
        for (String bad :
                new String[] {"http://x", "claviger://", "claviger://h:99999", "local:", "claviger://h?x=1"}) {
            Program.Result result =
                    claviger("run", "--url", bad, "n", "--", "true").await();
            assertThat(result.status()).as(bad + ": " + result.err()).isEqualTo(2);
            assertThat(result.err())
                    .startsWith("claviger run: --url '" + bad + "' ")
                    .hasLineCount(1);
        }
    }

    @Test
    @Tag("full")
    void severalNamesReadersAndPermits() throws Exception {
        assertThat(claviger("run", "b", "a", "--", "true").await()).isEqualTo(new Program.Result(0, "", ""));
        try (LockClient client = LockClient.connect(url);
                Lease reader = client.readWriteLock("rw").readLock().acquire()) {
            assertThat(reader.isValid()).isTrue();
            assertThat(claviger("run", "--no-wait", "--shared", "rw", "--", "true")
                            .await()
                            .status())
                    .isZero();
            Program.Result plain = claviger("run", "rw", "--", "true").await();
            assertThat(plain.status()).isEqualTo(123);
            assertThat(plain.err()).contains("'rw'", "--shared", "--exclusive").hasLineCount(1);
        }
        assertThat(claviger("run", "--capacity=2", "--permits=2", "s", "--", "true")
                        .await()
                        .status())
                .isZero();
    }
}
