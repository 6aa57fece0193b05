package io.claviger.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.claviger.LockClient;
import io.claviger.cli.process.Signals;
import io.claviger.once.CalendarPeriod;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalTime;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests missed runs, {@code --retry-after} and {@code --catch-up} with locks in this JVM. */
class RepeatedRunsTest {
    /** It is about noon in this zone, so the day does not change. */
    private final ZoneOffset zone =
            ZoneOffset.ofHours(12 - LocalTime.now(ZoneOffset.UTC).getHour());

    private final String url = "local:" + UUID.randomUUID();
    private final LockClient others = LockClient.connect(url);
    private final Map<String, String> environment;
    private final NotifiedHosts hosts;
    private final Path folder;

    RepeatedRunsTest(@TempDir Path directory) {
        folder = directory;
        int east = zone.getTotalSeconds() / 3600;
        environment = Map.of("TZ", "Etc/GMT" + (east > 0 ? "-" : "+") + Math.abs(east));
        hosts = new NotifiedHosts(connection -> LockClient.connect(url), Map.of(), folder);
    }

    @AfterEach
    void close() {
        others.close();
    }

    /** The job notes its key and its attempt, and then runs a script. */
    private InProcessCli start(String options, String script) {
        List<String> words = new ArrayList<>(List.of(("run " + options + " job -- sh -c").split(" ", -1)));
        words.add("cd '" + folder + "'; echo $CLAVIGER_ONCE_KEY/$CLAVIGER_ATTEMPT >>ran; " + script);
        return InProcessCli.start(connection -> LockClient.connect(url), environment, words.toArray(String[]::new));
    }

    private List<String> ran() throws IOException {
        return Files.exists(folder.resolve("ran")) ? Files.readAllLines(folder.resolve("ran")) : List.of();
    }

    private String day(int offset) {
        return LocalDate.now(zone).plusDays(offset).toString();
    }

    private List<String> firstAttempts(int from) {
        return IntStream.rangeClosed(from, 0).mapToObj(at -> day(at) + "/1").toList();
    }

    private void succeed(int days) throws InterruptedException {
        others.oncePer("job", CalendarPeriod.DAY)
                .withClock(Clock.offset(Clock.system(zone), Duration.ofDays(days)))
                .run(attempt -> {});
    }

    @Test
    void O47_missedRunsAreReportedOnce_untilTheyAreMadeUp() throws Exception {
        succeed(-3);
        assertThat(start("--once-per day", "").status()).isZero();
        String both = "2 runs were missed or failed: " + day(-2) + " to " + day(-1);
        assertThat(hosts.check(2)).containsOnlyOnce(both);
        assertThat(hosts.check(1)).isEmpty();
        assertThat(hosts.claviger(0, "once", "check")).containsPattern("job +ok .*" + both);
        assertThat(hosts.claviger(0, "once", "check", "--prometheus"))
                .contains("claviger_job_missed_runs{name=\"job\"} 2");
        assertThat(start("--once " + day(-2), "").status()).isZero();
        assertThat(hosts.claviger(0, "once", "check")).contains("1 run was missed or failed: " + day(-1));
        assertThat(start("--once " + day(-1), "").status()).isZero();
        assertThat(hosts.claviger(0, "once", "check")).doesNotContain("missed");
        assertThat(hosts.check(1)).isEmpty();
    }

    @Test
    void O47_onlyANewerGapIsReported_whileAnOlderOneIsOpen() throws Exception {
        for (int days : List.of(-6, -4, -3, -1, 0)) {
            succeed(days);
        }
        assertThat(start("--once " + day(-2), "").status()).isZero();
        assertThat(hosts.check(1)).contains("1 run was missed or failed: " + day(-5));
        hosts.claviger(0, "once", "forget", "job", day(-2));
        assertThat(hosts.check(1)).contains("missed or failed: " + day(-2));
        assertThat(start("--once " + day(-5), "").status()).isZero();
        assertThat(hosts.check(1)).isEmpty();
    }

    @Test
    void O47_aRecoveryNamesTheGap_andAMuteSwallowsIt() throws Exception {
        succeed(-6);
        assertThat(hosts.check(1)).contains("overdue");
        succeed(-3);
        hosts.claviger(0, "once", "mute", "job", "--for", "1h");
        assertThat(hosts.check(1)).isEmpty();
        succeed(0);
        assertThat(hosts.check(1)).contains("it has recovered", "2 runs were missed", "and 2 earlier");
        hosts.claviger(0, "once", "mute", "job", "--for", "0");
        assertThat(hosts.check(1)).isEmpty();
    }

    @Test
    void O47_aStartThatDoesNotFitItsScheduleIsReportedOnce() throws Exception {
        hosts.job(0, "job", "true");
        assertThat(hosts.check(1)).isEmpty();
        hosts.job(0, "job", "true");
        assertThat(hosts.check(1)).contains("1 start since then did nothing");
        hosts.job(0, "job", "true");
        assertThat(hosts.check(1)).isEmpty();
    }

    @Test
    void O48_oneHostMakesAllAttempts() throws Exception {
        assertThat(start("--once a --retry-after 10ms", "[ $CLAVIGER_ATTEMPT = 2 ]")
                        .status())
                .isZero();
        assertThat(start("--once b --retry-after 10ms", "exit 3").status()).isEqualTo(3);
        assertThat(ran()).containsExactly("a/1", "a/2", "b/1", "b/2", "b/3");
        assertThat(hosts.claviger(1, "once", "check"))
                .containsPattern("all 3 attempts failed; the last one on .*, with status 3");
    }

    @Test
    void O48_theDelayKeepsTheLockAndRaisesNoAlert_untilASignalEndsIt() throws Exception {
        assertThat(start("--once a", "exit 4").status()).isEqualTo(4);
        assertThat(hosts.claviger(1, "once", "check")).contains("with status 4; no retry is planned");
        InProcessCli host = start("--once a --retry-after 1h", "exit 3");
        await().untilAsserted(() -> assertThat(hosts.claviger(0, "once", "check", "job"))
                .containsPattern("running .*attempt 2 failed on .*, with status 3; the next is at \\d\\d:\\d\\d UTC"));
        assertThat(others.lock("job").tryAcquire()).isEmpty();
        host.signal(Signals.Kind.TERM);
        assertThat(host.status()).isEqualTo(3);
        assertThat(host.err()).contains("no retry follows attempt 2, because of the signal TERM");
        assertThat(hosts.claviger(1, "once", "check")).contains("with status 3; no retry is planned");
        assertThat(others.lock("job").tryAcquire()).isPresent();
        assertThat(ran()).containsExactly("a/1", "a/2");
    }

    @Test
    void O48_noRetryIsPlannedBeyondThePeriod_orForAnExtraRun() throws Exception {
        InProcessCli host = start("--once-per day --retry-after 20h", "exit 3");
        assertThat(host.status()).isEqualTo(3);
        assertThat(host.err()).contains("no retry follows attempt 1, because the next run would begin first");
        assertThat(start("--once-per day --retry-after 1h --again", "exit 3").status())
                .isEqualTo(3);
        assertThat(hosts.claviger(1, "once", "check")).contains("no retry is planned");
    }

    @Test
    void O49_severalHostsMakeUpEachDayOnce_inOrder() throws Exception {
        succeed(-6);
        List<InProcessCli> all = IntStream.range(0, 3)
                .mapToObj(host -> start("--once-per day --catch-up 3", ""))
                .toList();
        for (InProcessCli host : all) {
            assertThat(host.status()).as(host.err()).isZero();
        }
        assertThat(ran()).isEqualTo(firstAttempts(-3));
        assertThat(hosts.claviger(0, "once", "check"))
                .contains("2 runs were missed or failed: " + day(-5) + " to " + day(-4));
    }

    @Test
    void O49_aFailedRunIsRetriedBeforeTheNext_andThenBlocksNone() throws Exception {
        succeed(-3);
        InProcessCli host = start(
                "--once-per day --catch-up 5 --retry-after 10ms --attempts 2",
                "[ $CLAVIGER_ONCE_KEY != " + day(-2) + " ] || exit 7");
        assertThat(host.status()).isEqualTo(7);
        assertThat(ran()).containsExactly(day(-2) + "/1", day(-2) + "/2", day(-1) + "/1", day(0) + "/1");
        assertThat(hosts.claviger(0, "once", "check")).contains("1 run was missed or failed: " + day(-2));
    }

    @Test
    void O49_aScheduleIsMadeUp_butNotForANewJobOrAcrossAChange() throws Exception {
        assertThat(start("--once-per day --catch-up 3", "").status()).isZero();
        assertThat(ran()).isEqualTo(firstAttempts(0));
        hosts.claviger(0, "once", "forget", "job", "--all");
        succeed(-40);
        assertThat(start("--once-per week --catch-up 3", "").status()).isZero();
        assertThat(ran()).hasSize(2);
        hosts.claviger(0, "once", "forget", "job", "--all");

        Instant then = LocalDate.now(zone).minusDays(2).atStartOfDay(zone).toInstant();
        others.onceAt("job", then, then.plus(Duration.ofDays(1)))
                .withClock(Clock.fixed(then, zone))
                .run(attempt -> {});
        assertThat(start("--once-per @daily --catch-up 3", "").status()).isZero();
        assertThat(ran().subList(2, ran().size()))
                .isEqualTo(IntStream.of(1, 2)
                        .mapToObj(days -> then.atOffset(ZoneOffset.UTC).plusDays(days) + "/1")
                        .toList());
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            --retry-after 5m                         | needs --once
            --once a --retry-after 0                 | above 0
            --once a --retry-after 5m --attempts 1   | second attempt
            --once a --catch-up 3                    | needs --once-per
            --once-per day --catch-up 31             | from 1 to 30
            """)
    void wrongOptionsAreRefused(String options, String problem) throws Exception {
        InProcessCli host = start(options, "");
        assertThat(host.status()).isEqualTo(2);
        assertThat(host.err()).contains(problem);
        assertThat(ran()).isEmpty();
    }

    @Test
    void O49_inputIsRefused() throws Exception {
        InProcessCli host = InProcessCli.start(
                connection -> LockClient.connect(url),
                environment,
                "rows".getBytes(StandardCharsets.UTF_8),
                "run --once a --retry-after 1m job -- true".split(" ", -1));
        assertThat(host.status()).isEqualTo(2);
        assertThat(host.err()).contains("cannot repeat standard input");
    }
}
