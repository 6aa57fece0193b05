package io.claviger.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.fixtures.Program;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests that a server or a host may stand still for up to 10 s. A running command continues, and a new command can
 * start.
 */
@Tag("full") // takes a minute
class RunStallE2eTest {
    @SuppressWarnings("NullAway.Init") // set before each test
    private Program server;

    @SuppressWarnings("NullAway.Init") // set before each test
    private String url;

    @BeforeEach
    void start() throws Exception {
        server = CliPrograms.start(
                        "claviger",
                        Map.of(),
                        "serve",
                        "--grpc-port=off",
                        "--text-port=0",
                        "--http-port=off",
                        "--ipc-socket=off")
                .awaitOut("ready");
        url = "claviger://127.0.0.1:" + server.port("text .*:(\\d+)");
    }

    @AfterEach
    void stop() {
        server.close();
    }

    private Program run(int seconds) throws Exception {
        String job = "echo started; sleep " + seconds + "; echo ended";
        return CliPrograms.start(
                "claviger", Map.of("CLAVIGER_URL", url), "run", "--no-wait", "n", "--", "sh", "-c", job);
    }

    private static void standStill(Program program, int seconds) throws Exception {
        program.signal("STOP");
        TimeUnit.SECONDS.sleep(seconds);
        program.signal("CONT");
    }

    private static void assertRanToItsEnd(Program run) throws Exception {
        Program.Result result = run.awaitOut("ended").await();
        assertThat(result.status()).as(result.err()).isZero();
        assertThat(result.out()).isEqualTo("started\nended\n");
    }

    @Test
    void serverStandsStillWhileTheSessionOpens() throws Exception {
        server.signal("STOP");
        // Without a heartbeat, the command would get TERM 15 s after its start.
        try (Program run = run(17)) {
            TimeUnit.SECONDS.sleep(9);
            server.signal("CONT");
            assertRanToItsEnd(run);
        }
    }

    @Test
    void serverStandsStillWhileTheCommandRuns() throws Exception {
        try (Program run = run(30).awaitOut("started")) {
            // The heartbeat after 10 s is the first without an answer.
            TimeUnit.SECONDS.sleep(8);
            standStill(server, 10);
            assertRanToItsEnd(run);
        }
    }

    @Test
    void hostStandsStillWhileTheCommandRuns() throws Exception {
        try (Program run = run(30).awaitOut("started")) {
            TimeUnit.SECONDS.sleep(8);
            standStill(run, 10);
            assertRanToItsEnd(run);
        }
    }
}
