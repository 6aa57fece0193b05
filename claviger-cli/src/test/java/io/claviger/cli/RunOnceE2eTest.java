package io.claviger.cli;

import static io.claviger.cli.JobLauncher.wrapper;
import static io.claviger.fixtures.Await.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.fixtures.Program;
import io.claviger.fixtures.server.TestServer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests one-time jobs with the launcher of the distribution and a server. */
@Tag("full")
class RunOnceE2eTest {
    private static final String CLAVIGER =
            JobLauncher.HOME.resolve("bin/claviger").toString();

    private final TestServer server;
    private final List<Program> programs = new ArrayList<>();

    RunOnceE2eTest() throws Exception {
        JobLauncher.assumeLinuxWith("perl");
        server = TestServer.start();
    }

    @AfterEach
    void close() {
        programs.forEach(Program::close);
        server.close();
    }

    private Program start(Map<String, String> environment, List<String> words) throws Exception {
        Program program = CliPrograms.start(environment, words);
        programs.add(program);
        return program;
    }

    private Program host(Map<String, String> environment, String script, String... options) throws Exception {
        List<String> words = wrapper(server, "run", "job", options);
        words.addAll(List.of("sh", "-c", script));
        return start(environment, words);
    }

    private Program.Result claviger(String... words) throws Exception {
        List<String> all = new ArrayList<>(List.of(CLAVIGER, "--url", server.url()));
        all.addAll(List.of(words));
        return start(Map.of(), all).await();
    }

    @Test
    void O2_aWaitingHostTakesOverFromAKilledOne_andTheThirdStaysSilent() throws Exception {
        String script = "echo attempt $CLAVIGER_ATTEMPT; [ $CLAVIGER_ATTEMPT -gt 1 ] || exec sleep 600";
        String[] options = {"--once", "v1", "--session-ttl", "0"};
        Program first = host(Map.of(), script, options).awaitOut("attempt 1");
        Program second = host(Map.of(), script, options);
        await("the second host waits").until(() -> server.waiters("job") == 1);
        Program third = host(Map.of(), script, options);
        await("the third host waits").until(() -> server.waiters("job") == 2);
        first.signal("KILL");
        assertThat(second.await()).isEqualTo(new Program.Result(0, "attempt 2\n", ""));
        assertThat(third.await()).isEqualTo(new Program.Result(0, "", ""));
    }

    @Test
    void O5_aDayWithTwoTimesHalfPastTwoHasOneRun_andMidnightBeginsTheNext() throws Exception {
        JobLauncher.assumeLinuxWith("faketime");
        assertThat(keyAt("2026-10-25 00:30 UTC")).isEqualTo("2026-10-25\n");
        assertThat(keyAt("2026-10-25 01:30 UTC")).isEmpty();
        assertThat(keyAt("2026-10-25 23:00:01 UTC")).isEqualTo("2026-10-26\n");
    }

    @Test
    @Tag("full")
    void O7_aRepetitionInTheMorningLeavesTheEveningItsRun() throws Exception {
        JobLauncher.assumeLinuxWith("faketime");
        assertThat(startAt("2030-03-05 06:10 UTC", "30 20 * * *").out()).isEqualTo("2030-03-04T19:30Z\n");
        assertThat(startAt("2030-03-05 19:29:57 UTC", "30 20 * * *").out()).isEqualTo("2030-03-05T19:30Z\n");
        Program.Result late = startAt("2030-03-05 23:30 UTC", "30 20 * * *");
        assertThat(late.status()).isZero();
        assertThat(late.out()).isEmpty();
        assertThat(late.err()).contains("has succeeded for 2030-03-05 19:30 UTC");
        assertThat(startAt("2030-03-05 19:31 UTC", "30 20 * * *")).isEqualTo(new Program.Result(0, "", ""));
    }

    @Test
    @Tag("full")
    void O8_aHostGivesUpAtTheNextScheduledTime() throws Exception {
        JobLauncher.assumeLinuxWith("faketime");
        host(Map.of(), "echo hung; exec sleep 600").awaitOut("hung");
        Program.Result waited = startAt("2030-03-05 06:10:50 UTC", "* * * * *");
        assertThat(waited.status()).isEqualTo(123);
        assertThat(waited.err()).contains("job is still taken at its next scheduled time");
    }

    @Test
    void O20_aStartAtATerminalSaysWhyItDoesNothing() throws Exception {
        JobLauncher.assumeLinuxWith("script");
        assertThat(host(Map.of(), "true", "--once", "v1").await().status()).isZero();
        assertThat(atTerminal("--once", "v1")).contains("has succeeded with the key 'v1'", "--again");
        host(Map.of(), "echo held; exec sleep 600").awaitOut("held");
        assertThat(atTerminal("--once", "v1", "--no-wait")).contains("has succeeded with the key 'v1'");
        assertThat(atTerminal("--skip")).contains("skipped: job is taken");
    }

    private String atTerminal(String... options) throws Exception {
        String line = String.join(" ", wrapper(server, "run", "job", options)) + " false >/dev/null";
        Program.Result result = start(Map.of("SHELL", "/bin/sh"), List.of("script", "-qec", line, "/dev/null"))
                .await();
        assertThat(result.status()).as(result.out()).isZero();
        return result.out();
    }

    /** Starts a daily job in central Europe at a time, and returns its key if it has run. */
    private String keyAt(String time) throws Exception {
        Program.Result result = startAt(time, "day");
        assertThat(result.status()).as(result.err()).isZero();
        return result.out();
    }

    private Program.Result startAt(String time, String period) throws Exception {
        // faketime fails if a killed process with the same id has left these files.
        String faketime = "rm -f /dev/shm/faketime_shm_$$ /dev/shm/sem.faketime_sem_$$; exec faketime \"$@\"";
        List<String> words = new ArrayList<>(List.of("sh", "-c", faketime, "sh", time));
        words.addAll(wrapper(server, "run", "job", "--once-per", period));
        words.addAll(List.of("printenv", "CLAVIGER_ONCE_KEY"));
        return start(Map.of("TZ", "CET-1CEST,M3.5.0,M10.5.0/3"), words).await();
    }

    @Test
    void O4_aJobThatHasLostItsLockIsNoSuccess_andPassesNoOptionOn() throws Exception {
        String script = "trap 'exit 0' TERM; echo \"[$CLAVIGER_ONCE$CLAVIGER_ATTEMPTS]\"; sleep 600 & wait";
        Program host = host(Map.of("CLAVIGER_ONCE", "v1", "CLAVIGER_ATTEMPTS", "2"), script)
                .awaitOut("]");
        assertThat(claviger("unlock", "job", "--all").status()).isZero();
        assertThat(host.await().status()).isEqualTo(122);
        assertThat(host.await().out()).isEqualTo("[]\n");
        assertThat(claviger("once", "ls").out()).containsPattern("job +v1 +abandoned");
    }
}
