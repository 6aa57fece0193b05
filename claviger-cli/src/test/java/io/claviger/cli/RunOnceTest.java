package io.claviger.cli;

import static io.claviger.fixtures.Await.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.UnavailableException;
import io.claviger.cli.command.ConnectionSettings;
import io.claviger.cli.process.Signals;
import io.claviger.kv.Entry;
import io.claviger.kv.Value;
import io.claviger.once.JobRun;
import io.claviger.once.JobRuns;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.LocalDate;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests {@code run --once}, {@code run --one-of} and {@code claviger once} with locks in this JVM. */
class RunOnceTest {
    /** A job that runs until the test lets it end. */
    private static final String UNTIL_GO = "while [ ! -e go ]; do sleep 0.02; done";

    private final String url = "local:" + UUID.randomUUID();
    private final LockClient others = LockClient.connect(url);
    private final ConnectionSettings.ClientFactory opener = connection -> LockClient.connect(url);

    @TempDir
    @SuppressWarnings("NullAway.Init") // JUnit sets this field.
    private Path folder;

    @AfterEach
    void close() throws Exception {
        go();
        others.close();
    }

    /** Starts a script. Its output goes to the file {@code log}. */
    private InProcessCli run(Map<String, String> environment, String options, String script) {
        List<String> words = new ArrayList<>(List.of(("run " + options).split(" ", -1)));
        words.addAll(List.of("--", "sh", "-c", "cd '" + folder + "'; exec >>log; " + script));
        return InProcessCli.start(opener, environment, words.toArray(String[]::new));
    }

    private InProcessCli run(String options, String script) {
        return run(Map.of(), options, script);
    }

    private InProcessCli command(String words, int status) throws Exception {
        InProcessCli command = InProcessCli.start(opener, words.split(" ", -1));
        assertThat(command.status()).as(command.err()).isEqualTo(status);
        return command;
    }

    private List<String> log() throws Exception {
        return Files.readAllLines(folder.resolve("log"));
    }

    private void go() throws Exception {
        Files.writeString(folder.resolve("go"), "");
    }

    private JobRun record() {
        return JobRuns.of(others).get("job", "v1").orElseThrow();
    }

    private static void assertSilent(InProcessCli run, int status) throws Exception {
        assertThat(run.status()).as(run.err()).isEqualTo(status);
        assertThat(run.out() + run.err()).isEmpty();
    }

    @Test
    void O1_ofThreeHostsOneRunsTheJob_andAnotherKeyRunsAgain() throws Exception {
        String script = "echo $CLAVIGER_ONCE_KEY $CLAVIGER_ATTEMPT";
        for (InProcessCli host :
                List.of(run("--once v1 job", script), run("--once v1 job", script), run("--once v1 job", script))) {
            assertSilent(host, 0);
        }
        assertSilent(run(Map.of("CLAVIGER_ONCE", "v2"), "job", script), 0);
        assertThat(log()).containsExactly("v1 1", "v2 1");
    }

    @Test
    void O1_aJobThatHasSucceededNeedsNoLock_andKeepsNone() throws Exception {
        assertSilent(run("--once v1 job", "true"), 0);
        assertSilent(run("--once v1 --at-least 1h job", "false"), 0);
        assertThat(others.lock("job").tryAcquire()).isPresent();
        assertSilent(run("--once v1 --no-wait job", "false"), 0);
        assertSilent(run("--once v1 --wait 1ms job", "false"), 0);
        assertThat(run("--once v2 --no-wait job", "true").status()).isEqualTo(123);
    }

    @Test
    void O2_theAttemptsEnd_andThePrintedCommandRestoresThem() throws Exception {
        String script = "echo $CLAVIGER_ATTEMPT; exit 7";
        for (int host = 0; host < 3; host++) {
            assertSilent(run("--once v1 job", script), 7);
        }
        InProcessCli last = run("--once v1 job", script);
        assertThat(last.status()).isEqualTo(121);
        assertThat(last.err()).contains("no attempt left (--attempts 3): attempt 3 on ", "failed with status 7");
        command(last.err().strip().replaceFirst(".*: claviger ", ""), 0);
        assertSilent(run("--once v1 --attempts 1 job", script), 7);
        assertThat(run("--once v1 --attempts 1 job", script).status()).isEqualTo(121);
        assertThat(log()).containsExactly("1", "2", "3", "1");
    }

    @Test
    void O2_aJobThatASignalHasStoppedIsNoSuccess_evenWithStatusZero() throws Exception {
        InProcessCli host = run("--once v1 job", "trap 'exit 0' TERM; touch started; " + UNTIL_GO);
        await().until(() -> Files.exists(folder.resolve("started")));
        host.signal(Signals.Kind.TERM);
        assertThat(host.status()).isEqualTo(143);
        assertThat(host.err()).contains("Attempt 1 counts as failed");
        assertThat(record().state()).isEqualTo(JobRun.State.FAILED);
    }

    @Test
    void O3_theAttemptIsRecordedWhenTheJobStarts_andCannotBeForgotten() throws Exception {
        InProcessCli host = run("--once v1 job", "touch started; " + UNTIL_GO);
        await().until(() -> Files.exists(folder.resolve("started")));
        assertThat(record().state()).isEqualTo(JobRun.State.RUNNING);
        assertThat(command("once forget job v1", 123).err()).contains("is running");
        go();
        assertSilent(host, 0);
        assertThat(record().exitStatus()).hasValue(0);
    }

    @Test
    void O3_aCommandThatCannotStartUsesNoAttempt() throws Exception {
        Path script = Files.writeString(folder.resolve("job"), "#!/none/interpreter\n");
        command("run --once v1 job -- " + script, 126);
        assertThat(script.toFile().setExecutable(true)).isTrue();
        command("run --once v1 job -- " + script, 127);
        command("run --once v1 job -- /none/job", 127);
        assertThat(JobRuns.of(others).get("job", "v1")).isEmpty();
        assertSilent(run("--once v1 job", "exit 7"), 7);
        JobRun before = record();
        command("run --once v1 job -- " + script, 127);
        assertThat(record()).isEqualTo(before);
    }

    @Test
    void O3_aDamagedRecordStartsNoJob() throws Exception {
        others.keyValues().put(".claviger/once/job/v1", Value.text("mine"));
        InProcessCli host = run("--once v1 job", "true");
        assertThat(host.status()).isEqualTo(123);
        assertThat(host.err()).contains("damaged");
        assertThat(folder.resolve("log")).doesNotExist();
    }

    @ParameterizedTest
    @CsvSource({"UTC+12, -12:00", "GMT-14, +14:00", "'AAA-13BBB-13,M3.5.0,M10.5.0/3', +13:00", "<-11>11, -11:00"})
    void O5_theDayIsThatOfTheCLibrary(String variable, ZoneId zone) throws Exception {
        String before = LocalDate.now(zone).toString();
        assertSilent(run(Map.of("TZ", variable), "--once-per day job", "echo $CLAVIGER_ONCE_KEY"), 0);
        assertThat(log().get(0)).isIn(before, LocalDate.now(zone).toString());
        Entry record =
                others.keyValues().get(".claviger/once/job/" + log().get(0)).orElseThrow();
        assertThat(record.timeLeft().orElseThrow()).isBetween(Duration.ofDays(34), Duration.ofDays(35));
    }

    @Test
    void O5_aJobThatOutlastsItsDayDelaysThatOfTheNextDay() throws Exception {
        InProcessCli first =
                run(Map.of("TZ", "UTC+12"), "--once-per day job", "touch started; " + UNTIL_GO + "; echo first");
        await().until(() -> Files.exists(folder.resolve("started")));
        InProcessCli next = run(Map.of("TZ", "UTC-14"), "--once-per day job", "echo next");
        go();
        assertSilent(first, 0);
        assertThat(next.status()).isZero();
        assertThat(next.err()).isEmpty();
        assertThat(log()).containsExactly("first", "next");
    }

    @Test
    void O5_aMisspelledZoneIsRefused() throws Exception {
        for (String zone : List.of("Europe/Berln", "Berlin")) {
            InProcessCli host = run(Map.of("TZ", zone), "--once-per week job", "true");
            assertThat(host.status()).isEqualTo(2);
            assertThat(host.err()).contains("the time zone '" + zone + "', which this host does not have");
        }
    }

    @Test
    void O6_theLastRunsAreListed_withoutForeignRecords() throws Exception {
        assertThat(command("once ls", 0).err()).contains("no run-once job has run");
        assertSilent(run("--once v1 db/job", "exit 7"), 7);
        assertSilent(run("--once v2 db/job", "true"), 0);
        assertSilent(run("--once a/b other", "true"), 0);
        command("kv put .claviger/once/db/job/mine text", 0);
        assertThat(command("once ls db/", 0).out())
                .hasLineCount(3)
                .containsPattern("^NAME +KEY +STATE +HOST +ATTEMPTS +STARTED .* +DURATION")
                .containsPattern("db/job +v2 +succeeded .*\ndb/job +v1 +failed \\(7\\) .*\n");
        assertThat(command("once ls --json --per-job 1", 0).out())
                .contains("\"name\":\"db/job\",\"key\":\"v2\",\"state\":\"succeeded\"", "\"key\":\"a/b\"")
                .doesNotContain("v1");
        command("once forget other a/b", 0);
        assertThat(command("once forget other a/b", 1).err()).contains("no run of 'other' with the key 'a/b'");
    }

    @Test
    void I1_eachJobHasAnItem_whoseLockAndTokenGuardWrites() throws Exception {
        String script = "echo $CLAVIGER_LOCK:$CLAVIGER_TOKEN; touch $CLAVIGER_SLOT; " + UNTIL_GO;
        List<InProcessCli> jobs =
                List.of(run("--one-of a,b gpus", script), run(Map.of("CLAVIGER_ONE_OF", " b, a"), "gpus", script));
        await().until(() -> Files.exists(folder.resolve("a")));
        await().until(() -> Files.exists(folder.resolve("b")));
        assertThat(run("--one-of a,b --no-wait gpus", "true").status()).isEqualTo(123);
        assertThat(log()).hasSize(2).allMatch(line -> line.matches("gpus/.item/[ab]:[0-9]+"));
        command("kv put --if-holding " + log().get(0) + " key value", 0);
        go();
        for (InProcessCli job : jobs) {
            assertSilent(job, 0);
        }
        command("kv put --if-holding " + log().get(0) + " key value", 123);
    }

    @Test
    void I4_otherItemsAreRefused_alsoWithSkip() throws Exception {
        try (Lease held = others.pool("gpus", List.of("a", "b")).acquire()) {
            InProcessCli job = run("--one-of a,c --skip gpus", "true");
            assertThat(job.status()).isEqualTo(123);
            assertThat(job.err()).contains("in use with the items a,b");
            assertThat(held.isValid()).isTrue();
        }
    }

    @Test
    void aCallerThatForgetsTheItemsOfAPoolIsToldTheOption() throws Exception {
        try (Lease held = others.pool("gpus", List.of("a", "b")).acquire()) {
            InProcessCli job = run("gpus", "true");
            assertThat(job.status()).isEqualTo(123);
            assertThat(job.err()).contains("--one-of for a pool");
            assertThat(held.isValid()).isTrue();
        }
    }

    @Test
    void theVariablesOfAJobCauseNoWarning_andSetNoOption() throws Exception {
        Map<String, String> inherited =
                Map.of("CLAVIGER_ATTEMPT", "2", "CLAVIGER_ONCE_KEY", "v1", "CLAVIGER_SLOT", "a");
        assertSilent(run(inherited, "job", "true"), 0);
        assertThat(JobRuns.of(others).last("", 1)).isEmpty();
    }

    /** An underscore stands for a blank within a word. */
    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "--once= job | | the key is empty",
                "--once _ job | | the key is empty",
                "job | CLAVIGER_ONCE | CLAVIGER_ONCE is empty",
                "job | CLAVIGER_ONCE_PER | CLAVIGER_ONCE_PER is empty",
                "job | CLAVIGER_ONE_OF | CLAVIGER_ONE_OF is empty",
                "--once migrate | | is the key of --once",
                "--once-per nightly | | is the period of --once-per",
                "--once --no-wait job | | --once needs a value",
                "--once v1 --once-per day job | | cannot be combined with --once-per",
                "--once v1 --capacity 1 job | | cannot be combined with --capacity",
                "--once v1 --shared job | | cannot be combined with --shared",
                "--once-per day --exclusive job | | cannot be combined with --exclusive",
                "--once v1 --one-of a job | | cannot be combined with --one-of",
                "--once v1 a b | | exactly one name",
                "--attempts 2 job | | needs --once",
                "--once v1 --attempts 0 job | | a whole number from 1",
                "--once day job | | Write --once-per day",
                "--once $(VERSION) job | | was not replaced",
                "--once v1_ job | | --literal",
                "--once-per daily job | | Write --once-per day",
                "--once-per 1d job | | Expected hour, day, week or month",
                "--once-per= job | | Expected hour, day, week or month",
                "--one-of a,b, gpus | | item 3 is empty",
                "--one-of= gpus | | item 1 is empty",
                "--one-of a,_a gpus | | named twice",
                "--one-of a, b gpus | | Write the items as one word",
                "--one-of a_b gpus | | Separate the items with commas",
                "--one-of [a,b] gpus | | has brackets",
                "--one-of a --one-of b gpus | | given twice",
                "--one-of a,b --capacity 2 gpus | | cannot be combined with --capacity",
                "--one-of gpus | | is the list of --one-of"
            })
    void badInputIsRefusedBeforeConnecting(String options, String emptyVariable, String message) throws Exception {
        ConnectionSettings.ClientFactory unreachable = connection -> {
            throw new UnavailableException("connected");
        };
        String[] words = ("run " + options + " -- true")
                .replace(' ', '\n')
                .replace('_', ' ')
                .split("\n", -1);
        InProcessCli run =
                InProcessCli.start(unreachable, emptyVariable == null ? Map.of() : Map.of(emptyVariable, ""), words);
        assertThat(run.status()).as(run.err()).isEqualTo(2);
        assertThat(run.err()).contains(message);
    }

    @Test
    void literalAcceptsAKeyThatLooksLikeAMistake() throws Exception {
        assertSilent(run("--literal --once day job", "true"), 0);
    }
}
