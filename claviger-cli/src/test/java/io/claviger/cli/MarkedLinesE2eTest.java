package io.claviger.cli;

import static io.claviger.fixtures.Await.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.LockClient;
import io.claviger.fixtures.Program;
import io.claviger.fixtures.server.TestServer;
import io.claviger.kv.Value;
import io.claviger.once.JobRun;
import io.claviger.once.JobRuns;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Hands lines to {@code claviger-sh} as cron does. */
class MarkedLinesE2eTest {
    private final TestServer server = TestServer.start();
    private final Map<String, String> environment = new HashMap<>();
    private final Path folder;

    MarkedLinesE2eTest(@TempDir Path directory) throws IOException {
        folder = directory;
        environment.put("CLAVIGER_URL", server.url());
        environment.put("CLAVIGER_CRONTAB", folder.resolve("crontab").toString());
        environment.put("PATH", folder + ":" + JobLauncher.HOME.resolve("bin") + ":" + System.getenv("PATH"));
    }

    @AfterEach
    void close() {
        server.close();
    }

    private Program.Result type(String... words) {
        List<String> command = new ArrayList<>(
                List.of("/bin/sh", "-c", "cd \"$0\" && exec \"$@\" </dev/null >>mail 2>&1", folder.toString()));
        command.addAll(List.of(words));
        try (Program program = CliPrograms.start(environment, command)) {
            Program.Result result = program.await();
            String mail = Files.readString(folder.resolve("mail"));
            Files.delete(folder.resolve("mail"));
            return new Program.Result(result.status(), mail, "");
        } catch (IOException failed) {
            throw new UncheckedIOException(failed);
        }
    }

    /** The schedule is so rare that its key does not change. Its tolerance makes no start late. */
    private Program.Result cron(String shell, String line) throws IOException {
        Files.writeString(
                folder.resolve("crontab"),
                "SHELL=" + JobLauncher.HOME.resolve("bin/claviger-sh") + "\nGREETING=hello\n0 0 29 2 * " + line + "\n");
        return type(shell, "-c", " " + line);
    }

    @ParameterizedTest
    @ValueSource(strings = {"README.md", "docs/jobs.md"})
    void O50_theBackupOfTheManualRunsOnce_andAFailedDumpIsNone(String page) throws Exception {
        JobLauncher.assumeLinuxWith("bash", "gzip");
        String line = Files.readAllLines(Path.of("..", page)).stream()
                .filter(text -> text.contains("pg_dump"))
                .map(text -> text.substring(text.indexOf("once(")).replace("/backup/", ""))
                .findFirst()
                .orElseThrow();
        Path dump = Files.writeString(
                folder.resolve("pg_dump"), "#!/bin/sh\necho $CLAVIGER_ATTEMPT >>ran; [ $CLAVIGER_ATTEMPT = 2 ]\n");
        assertThat(dump.toFile().setExecutable(true)).isTrue();
        assertThat(cron("claviger-sh", line).status()).isEqualTo(1);
        assertThat(folder.resolve("shop.gz")).doesNotExist();
        assertThat(cron("claviger-sh", line).status()).isZero();
        assertThat(cron("claviger-sh", line).status()).isZero();
        assertThat(folder.resolve("shop.gz")).exists();
        assertThat(folder.resolve("ran")).hasContent("1\n2\n");
    }

    @Test
    void O50_aMarkedLineMeansWhatItMeantToItsShell_andHasOneAttempt() throws Exception {
        JobLauncher.assumeLinuxWith("bash");
        environment.put("SHELL", "/bin/sh");
        String line = "echo -n 'a\\tb' {1,2}; echo -e \"it's\" $0 $SHELL; exit 3";
        assertThat(cron("claviger-sh", "once(a) " + line)).isEqualTo(type("/bin/sh", "-c", line));
        assertThat(cron("claviger-sh", "once(a) " + line).status()).isEqualTo(121);
        assertThat(cron("claviger-bash", "once(b)\t[[ -n $BASH ]] && echo {1,2} $SHELL")
                        .out())
                .isEqualTo("1 2 /bin/bash\n");
    }

    @Test
    void O50_aScriptThatCountsItsCopiesSeesNoFurtherOne_andYesIsNoFailure() throws Exception {
        JobLauncher.assumeLinuxWith("bash", "pgrep");
        Files.writeString(folder.resolve("guard"), "pgrep -fc " + folder.getFileName() + "/guard\n");
        String line = "sh " + folder + "/guard; yes | head -1 && echo next";
        assertThat(cron("claviger-sh", "once(a) " + line)).isEqualTo(type("/bin/sh", "-c", line));
    }

    @Test
    void O50_theCommandThatAMessageOffersRunsTheLine() throws Exception {
        JobLauncher.assumeLinuxWith("bash");
        type(
                "claviger",
                "run",
                "--once",
                LocalDate.now(ZoneOffset.UTC).minusDays(1).toString(),
                "a",
                "--",
                "true");
        environment.put("TZ", "UTC");
        String message = cron("claviger-sh", "once(a --once-per day --again) echo 'a row' >ran")
                .out();

        type("bash", "-c", message.replaceFirst("(?s).*scheduler's start: ", ""));

        assertThat(folder.resolve("ran")).as(message).hasContent("a row");
    }

    @Test
    void O50_aStandByIsSilentAboutARecordedFailure() throws Exception {
        JobLauncher.assumeLinuxWith("bash");
        String line = "once(a) [ -e last-day-of-month ] && touch ran";
        assertThat(cron("claviger-sh", line)).isEqualTo(new Program.Result(1, "", ""));
        assertThat(cron("claviger-sh", line)).isEqualTo(new Program.Result(121, "", ""));
    }

    @Test
    void O52_aStartThatFitsNoTimeRuns_unlessItMayRepeatTheRunOfAnotherHost() throws Exception {
        JobLauncher.assumeLinuxWith("bash");
        environment.put("CLAVIGER_CRON_TZ", "UTC");
        for (String job : List.of("own", "other")) {
            String line = "once(" + job + ") echo $CLAVIGER_ONCE_KEY >>" + job;
            assertThat(cron("claviger-sh", line)).isEqualTo(new Program.Result(0, "", ""));
            try (LockClient client = LockClient.connect(server.url())) {
                String key = ".claviger/once/" + job + "/"
                        + Files.readString(folder.resolve(job)).strip();
                String run = client.keyValues().get(key).orElseThrow().value().asText();
                run = run.replaceFirst("started_ms=\\d+", "started_ms=" + (System.currentTimeMillis() - 3_600_000));
                client.keyValues()
                        .put(key, Value.text(job.equals("own") ? run : run.replaceFirst("host=[^&]*", "host=web2")));
            }
            Program.Result result = cron("claviger-sh", line);
            assertThat(result.out()).contains("fits no time of its schedule", "CLAVIGER_CRON_TZ=");
            assertThat(result.status()).isEqualTo(job.equals("own") ? 0 : 2);
            assertThat(Files.readAllLines(folder.resolve(job))).hasSize(job.equals("own") ? 2 : 1);
        }
        assertThat(type("claviger", "once", "check", "other").out())
                .containsPattern("other +failed .*CLAVIGER_CRON_TZ");
    }

    @Test
    void O50_anUnmarkedLineNeedsNoJava() throws Exception {
        environment.put("JAVA_HOME", "/none");
        assertThat(cron("claviger-sh", "once=1; false | echo $once $SHELL"))
                .isEqualTo(new Program.Result(0, "1 /bin/sh\n", ""));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "onse(a)",
                "once (a)",
                "once()",
                "once(a",
                "once('a')",
                "once(a -- b)",
                "once(--skip a)",
                "once[a]"
            })
    void O50_aTypoOrAMissingShellRunsNothing(String mark) throws Exception {
        String rest = " touch ran 2>/dev/null; touch ran";
        for (Program.Result result : List.of(cron("claviger-sh", mark + rest), cron("/bin/sh", "once(a)" + rest))) {
            assertThat(result.status()).isEqualTo(2);
            assertThat(result.out()).isNotEmpty();
        }
        assertThat(folder.resolve("ran")).doesNotExist();
    }

    @Test
    void O50_aStartByHandHasTheVariablesAndTheInputOfCron() throws Exception {
        JobLauncher.assumeLinuxWith("bash");
        cron("true", "once(a) echo $GREETING 100\\%; cat%first%second");
        environment.put("CLAVIGER_CRON", "debian");
        Files.writeString(
                folder.resolve("crontab"),
                "CLAVIGER_URL=" + server.url() + "\nPATH=" + System.getenv("PATH") + "\n"
                        + Files.readString(folder.resolve("crontab")));
        for (int extra = 0; extra < 2; extra++) {
            assertThat(type("claviger", "cron", "start", "a"))
                    .isEqualTo(new Program.Result(0, "hello 100%\nfirst\nsecond\n", ""));
        }
    }

    @Test
    @Tag("full")
    void O48_aRetryFollowsAnOutageThatHasCostTheLock() throws Exception {
        JobLauncher.assumeLinuxWith("bash");
        String line = "once(a --retry-after 5s --grace 1s) echo $CLAVIGER_ATTEMPT >>ran; [ $CLAVIGER_ATTEMPT = 2 ]";
        try (TestServer durable = TestServer.builder()
                        .dataDirectory(folder.resolve("data"))
                        .start();
                LockClient client = LockClient.connect(durable.url() + "?connect-timeout=60s")) {
            environment.put("CLAVIGER_URL", durable.url() + "?session-ttl=10s");
            FutureTask<Program.Result> job = new FutureTask<>(() -> cron("claviger-sh", line));
            Thread.ofPlatform().start(job);
            await("the failure is recorded")
                    .until(() -> job.isDone()
                            || JobRuns.of(client).last("a", 1).stream()
                                    .anyMatch(run -> run.state() == JobRun.State.FAILED));
            durable.stop();
            Thread.sleep(11_000); // The outage outlasts the session and the delay.
            durable.restart();
            assertThat(job.get().status()).as(job.get().out()).isZero();
        }
        assertThat(folder.resolve("ran")).hasContent("1\n2\n");
    }

    @Test
    void O48_eachAttemptHasTheCallersState_andItsOwnTimeLimit() throws Exception {
        JobLauncher.assumeLinuxWith("bash", "perl");
        String state = "{ env | grep -Ev '^(CLAVIGER_(TOKEN|KEY|ATTEMPT)|LOCKED_COMMAND_ID)='; ls /proc/self/fd;"
                + " grep -E '^Sig(Ign|Blk)' /proc/self/status; } >state$CLAVIGER_ATTEMPT";
        Program.Result result = cron(
                "claviger-sh",
                "once(a --retry-after 10ms --at-most 3s) " + state + "; [ $CLAVIGER_ATTEMPT = 2 ] || sleep 600");
        assertThat(result.status()).as(result.out()).isZero();
        assertThat(folder.resolve("state2")).hasSameTextualContentAs(folder.resolve("state1"));
    }
}
