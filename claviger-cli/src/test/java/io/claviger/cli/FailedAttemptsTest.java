package io.claviger.cli;

import static io.claviger.cli.NotifiedHosts.RARE;
import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.internal.text.JobAndPoolNames;
import io.claviger.kv.Entry;
import io.claviger.kv.PutOptions;
import io.claviger.kv.Value;
import io.claviger.once.FailedAttempt;
import io.claviger.once.FailedAttemptStore;
import io.claviger.once.FailedAttemptsRecord;
import io.claviger.once.HostWarning;
import io.claviger.once.JobRuns;
import io.claviger.once.Once;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the attempts that {@code claviger run} keeps, and their checks. {@link KeepOutputE2eTest} has the output. */
@SuppressWarnings("NullAway.Init") // The fields are set before each test.
class FailedAttemptsTest {
    private final String url = "local:" + UUID.randomUUID();
    private final LockClient others = LockClient.connect(url);
    private final FailedAttemptStore store = new FailedAttemptStore(others.keyValues());
    private NotifiedHosts host;

    @BeforeEach
    void create(@TempDir Path home) {
        host = new NotifiedHosts(connection -> LockClient.connect(url), Map.of(), home);
    }

    @AfterEach
    void close() {
        others.close();
    }

    private String claviger(int status, String line) throws Exception {
        return host.claviger(
                status, line.replace(' ', '\n').replace("RARE", RARE).split("\n", -1));
    }

    private void failTwice(String job, String otherHost) {
        for (int number = 1; number <= 2; number++) {
            FailedAttempt.Output output = FailedAttempt.Output.of("::error::x\n\u001b[2J");
            FailedAttempt attempt =
                    new FailedAttempt("old", number, otherHost, Instant.now(), OptionalInt.of(3), "full", output, true);
            store.add(job, attempt, FailedAttemptsRecord.PERIODIC_KEEP).join();
        }
    }

    private Optional<Entry> record(String job) {
        return others.keyValues().get(JobAndPoolNames.onceFailedAttempts(job));
    }

    private List<String> keys(String job) {
        return store.read(job).stream().map(FailedAttempt::key).toList();
    }

    @Test
    void O38_attemptsOutlastASuccess() throws Exception {
        host.assertFailedAttemptsAreKept("job");
        host.assertFailedAttemptsAreForgotten("job");
    }

    @Test
    void O38_aFailureIsKeptWithoutAnOption_butNotItsText(@TempDir Path folder) throws Exception {
        String log = folder.resolve("log").toString();
        host.claviger(3, "run", "--once=v1", "--error-log", log, "job", "--", "sh", "-c", "echo why >$0; exit 3", log);
        claviger(0, "run --once v1 job -- true");
        assertThat(claviger(0, "once log job"))
                .endsWith("attempt 1 of v1: status 3\n    (no output is kept without --keep-output)\n");
        assertThat(record("job").orElseThrow().value().asText()).doesNotContain("why", "open");
    }

    @Test
    void O38_aSuccessLeavesNoRecord() throws Exception {
        claviger(0, "run --once v1 --keep-output job -- true");
        assertThat(record("job")).isEmpty();
        assertThat(claviger(1, "once log job")).contains("no failed attempt of 'job'");
        assertThat(claviger(1, "once log --json job")).startsWith("{\"attempts\":[]}");
        assertThat(claviger(2, "run --keep-output job -- true")).contains("needs --once or --once-per");
    }

    @Test
    void O38_theSuccessorKeepsAnAbandonedAttempt_alsoIfNoAttemptIsLeft() throws Exception {
        for (String key : List.of("v1", "v2")) {
            Once once = others.once("job", key);
            try (Lease lease = once.lock().acquire()) {
                once.begin(lease).join();
            }
        }
        claviger(0, "run --once v1 --keep-output job -- true");
        claviger(121, "run --once v2 --attempts 1 --keep-output job -- true");
        long version = record("job").orElseThrow().version();
        claviger(121, "run --once v2 --attempts 1 --keep-output job -- true");
        assertThat(record("job").orElseThrow().version()).isEqualTo(version);
        assertThat(claviger(0, "once log job").lines().map(line -> line.replaceFirst(".*  attempt ", "")))
                .containsExactly(
                        "1 of v2: lost its lock, or its host stopped", "1 of v1: lost its lock, or its host stopped");
    }

    @Test
    void O38_theLogCannotControlATerminalOrAPipeline() throws Exception {
        failTwice("job", "web\u001b1");
        assertThat(claviger(0, "once log job"))
                .contains("web\\x1b1", "    \\x3a:error::x\n    \\x1b[2J")
                .doesNotContain("\u001b");
    }

    @Test
    void O39_aRecordThatCannotBeWrittenCausesOnlyAWarning() throws Exception {
        others.keyValues().put(JobAndPoolNames.onceFailedAttempts("job"), Value.text("format=2"));
        assertThat(claviger(1, "run --once v1 --keep-output job -- false"))
                .contains("WARNING: could not update", "newer version")
                .hasLineCount(1);
        assertThat(claviger(0, "once ls")).contains("failed (1)");
        assertThat(claviger(0, "run --once v1 --keep-output job -- true")).isEmpty();
        assertThat(claviger(123, "once log job")).contains("newer version");
        assertThat(record("job").orElseThrow().value().asText()).isEqualTo("format=2");
    }

    @Test
    void O39_aNameWithoutRoomForTheRecordCausesOnlyAWarning() throws Exception {
        String name = "n".repeat(Once.MAX_NAME_AND_KEY_LENGTH - 1);
        assertThat(claviger(1, "run --once k --keep-output " + name + " -- false"))
                .contains("WARNING: could not update");
        assertThat(claviger(0, "run --once k --keep-output " + name + " -- true"))
                .isEmpty();
        assertThat(claviger(0, "once forget " + name + " k")).doesNotContain("WARNING");
    }

    @Test
    void O39_theRecordExpires() throws Exception {
        Map<String, Duration> times = Map.of(
                "--once-per day", Duration.ofDays(35),
                "--once v1", Duration.ofDays(7),
                "--once v1 --keep 90d", Duration.ofDays(7),
                "--once v1 --keep 2d", Duration.ofDays(2));
        for (Map.Entry<String, Duration> time : times.entrySet()) {
            claviger(1, "run --keep-output " + time.getKey() + " job -- false");
            assertThat(record("job").orElseThrow().timeLeft().orElseThrow())
                    .isBetween(time.getValue().minusHours(1), time.getValue());
            claviger(0, "once forget job --all");
            assertThat(record("job")).isEmpty();
        }
    }

    @Test
    void O39_forgettingOldRunsRemovesOnlyTheirAttempts() throws Exception {
        for (String run : List.of("old invoice/1", "new invoice/1", "old invoice/2", "old other")) {
            claviger(1, "run --keep-output --once " + run + " -- false");
        }
        others.keyValues().entries(JobAndPoolNames.ONCE_PREFIX).forEach(run -> {
            if (run.key().endsWith("/old")) {
                String aged = run.value().asText().replaceFirst("started_ms=\\d+", "started_ms=1700000000000");
                others.keyValues().put(run.key(), Value.text(aged), PutOptions.DEFAULT);
            }
        });
        assertThat(claviger(0, "once forget --prefix invoice/ --older-than 9d --yes"))
                .startsWith("forgot 2 runs");
        assertThat(keys("invoice/1")).containsExactly("new");
        assertThat(record("invoice/1").orElseThrow().timeLeft()).isPresent();
        assertThat(record("invoice/2")).isEmpty();
        assertThat(keys("other")).containsExactly("old");
    }

    @Test
    void O40_aFailingHostIsAWarningThatFailsTheCheck() throws Exception {
        host.job(0, "a", "true");
        host.job(0, "job", "true");
        assertThat(claviger(0, "once check --with-hosts --json")).contains("\"troubled_hosts\":null");
        failTwice("job", "web1");
        assertThat(claviger(1, "once check"))
                .containsPattern("job +ok .*warning: the last 2 attempts on web1 failed: full");
        assertThat(claviger(1, "once check --with-hosts")).containsPattern("(?s)\njob .*\na ");
        assertThat(claviger(1, "once check --with-hosts --json job")).contains("\"troubled_hosts\":[\"web1\"]");
        assertThat(host.check(2)).containsOnlyOnce("on web1 failed");
        claviger(0, "once mute job --for 1h");
        claviger(0, "once check --with-hosts");
    }

    @Test
    void O40_theWarningAboutARetiredHostLapses() throws Exception {
        failTwice("job", "web1");
        for (String key : List.of("v1", "v2")) {
            claviger(0, "run --once " + key + " job -- true");
            claviger(1, "once check --with-hosts job");
        }
        claviger(0, "run --once v3 job -- true");
        claviger(0, "once check --with-hosts job");
        assertThat(store.read("job")).hasSize(2);
    }

    /** Lets another host fail to start the job, as one whose script is missing does. */
    private void failToStart(String job, String schedule) throws Exception {
        claviger(127, "run --once-per " + schedule + " " + job + " -- /none/backup");
        editStart(job, "host=[^&]*", "host=web1");
    }

    private void editStart(String job, String field, String replacement) {
        String key = JobAndPoolNames.onceStart(job);
        String start = others.keyValues().get(key).orElseThrow().value().asText();
        assertThat(start).containsPattern(field);
        others.keyValues().put(key, Value.text(start.replaceFirst(field, replacement)));
    }

    @Test
    void O40_aHostThatCannotStartTheCommandFailsTheCheck() throws Exception {
        failToStart("job", "RARE");
        host.job(0, "job", "true");
        assertThat(claviger(1, "once check")).containsOnlyOnce("could not start on web1");
        assertThat(claviger(1, "once check --with-hosts --json")).contains("\"troubled_hosts\":[\"web1\"]");
        assertThat(host.check(2, "--with-hosts")).containsOnlyOnce("could not start on web1");
    }

    @Test
    void O40_aFailedStartCountsUntilTheNextOneIsDue_orItsHostHasRun() throws Exception {
        failToStart("job", "day");
        editStart("job", "key=[^&]*", "key=yesterday");
        claviger(0, "run --once-per day job -- true");
        assertThat(claviger(1, "once check")).contains("warning: the command could not start on web1");
        Instant later = Instant.now().plus(Duration.ofDays(3));
        assertThat(JobRuns.of(others).check("job", later).flatMap(HostWarning::ofFailedStart))
                .isEmpty();

        host.job(127, "repaired", "/none/backup");
        host.job(0, "repaired", "true");
        claviger(0, "once check --with-hosts repaired");
    }

    @Test
    void O40_aJobWithKeysHasWarningsToo() throws Exception {
        claviger(0, "run --once v1 job -- true");
        failTwice("job", "web1");
        assertThat(claviger(1, "once check --with-keys --with-hosts")).contains("on web1 failed");
        assertThat(host.check(1, "--with-keys", "--with-hosts")).contains("on web1 failed");
        store.forget("job", "old");
        assertThat(host.check(1, "--with-keys", "--with-hosts")).contains("no host has a warning");
    }

    @Test
    void O40_eachChangeOfTheHostsIsReportedOnce_andHidesNoFailureOfTheJob() throws Exception {
        host.job(0, "job", "true");
        failTwice("job", "web1");
        assertThat(host.check(2, "--with-hosts")).containsOnlyOnce("on web1 failed");
        failTwice("job", "web1");
        assertThat(host.check(1, "--with-hosts")).isEmpty();
        failTwice("job", "web2");
        assertThat(host.check(1, "--with-hosts")).contains("on web2 failed");

        claviger(0, "once mute job --for 1h");
        assertThat(host.check(1, "--with-hosts")).isEmpty();
        claviger(0, "once mute job --for 0");
        assertThat(host.check(1, "--with-hosts")).contains("on web2 failed");

        claviger(1, "run --once-per day job -- false");
        assertThat(host.check(1, "--with-hosts")).containsPattern("job +failed").hasLineCount(2);
        claviger(0, "run --once-per day job -- true");
        assertThat(host.check(1, "--with-hosts"))
                .containsPattern("job +ok .*on web1 failed")
                .hasLineCount(2);

        store.forget("job", "old");
        assertThat(host.check(2, "--with-hosts"))
                .containsPattern("job +ok .*no host has a warning")
                .hasLineCount(2);
        assertThat(host.check(1, "--with-hosts")).isEmpty();
    }

    @Test
    void O25_aHyphenPrintsTheChangedJobs_andTheIdOfACheckStays() throws Exception {
        host.job(1, "job", "false");
        assertThat(claviger(0, "once check --on-change -"))
                .containsPattern("job +failed")
                .hasLineCount(2);
        assertThat(claviger(0, "once check --on-change -")).isEmpty();
        assertThat(others.keyValues().entries(".claviger/once/once-check/2099653b30dd17a1/"))
                .hasSize(1);
    }
}
