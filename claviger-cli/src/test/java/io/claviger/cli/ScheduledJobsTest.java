package io.claviger.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.cli.command.ConnectionSettings;
import io.claviger.once.Attempt;
import io.claviger.once.CalendarPeriod;
import io.claviger.once.Occurrence;
import io.claviger.once.Once;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests {@code --once-per} with a schedule, {@code --at-most} and {@code once check} with locks in this JVM. */
class ScheduledJobsTest {
    /** Its key does not change during a test. */
    private static final String RARE = "0 0 29 2 *";

    private final String url = "local:" + UUID.randomUUID();
    private final LockClient others = LockClient.connect(url);
    private final ConnectionSettings.ClientFactory opener = connection -> LockClient.connect(url);

    @AfterEach
    void close() {
        others.close();
    }

    private String claviger(int status, String... words) throws Exception {
        return inZone("UTC", status, words);
    }

    private String inZone(String zone, int status, String... words) throws Exception {
        InProcessCli command = InProcessCli.start(opener, Map.of("TZ", zone), words);
        assertThat(command.status()).as(command.err()).isEqualTo(status);
        return command.out() + command.err();
    }

    @Test
    void O9_aScheduleRunsOnce_alsoInAnotherZone() throws Exception {
        assertThat(claviger(0, "run", "--once-per", RARE, "job", "--", "true")).isEmpty();
        assertThat(inZone("Etc/UTC", 0, "run", "--once-per", "\"0\t0  29 2 *\"\r", "job", "--", "false"))
                .doesNotContain("WARNING");
        assertThat(inZone("EST5", 0, "run", "--once-per", RARE, "job", "--", "false"))
                .doesNotContain("WARNING");
    }

    @Test
    void wrongInputIsRefusedBeforeTheLockIsTaken() throws Exception {
        others.lock("job").acquire();
        assertThat(claviger(2, "run --once-per 30 20 a.txt b.txt a.txt b.txt 1-5 job -- true".split(" ")))
                .contains("in quotes", "file names");
        assertThat(claviger(2, "run --once-per * * * * * job -- true".split(" ")))
                .contains("in quotes");
        assertThat(claviger(2, "run", "--once-per", "0 24 * * *", "job", "--", "true"))
                .contains("--once-per", "'24' as its hour");
        assertThat(inZone("+02:00", 2, "run", "--once-per", "@daily", "job", "--", "true"))
                .contains("TZ");
        assertThat(inZone("Europe/Berln", 2, "run", "--once-per", "@daily", "job", "--", "true"))
                .contains("TZ", "Berln");
        assertThat(claviger(2, "run", "--at-most", "0", "job", "--", "true")).contains("--at-most");
        assertThat(claviger(2, "once", "forget", "job")).contains("KEY is missing");
        assertThat(claviger(2, "once", "forget", "job", "v1", "--all")).contains("--all cannot");
    }

    @Test
    void O10_aHungJobIsStopped_andTheNextHostTakesOver() throws Exception {
        assertThat(claviger(
                        124,
                        "run",
                        "--at-most",
                        "100ms",
                        "--grace",
                        "100ms",
                        "--once",
                        "v1",
                        "job",
                        "--",
                        "sh",
                        "-c",
                        "trap '' TERM; sleep 600"))
                .contains("--at-most 100ms");
        assertThat(claviger(1, "once", "check", "job")).contains("attempt 1 failed on", "with status 124");
        claviger(0, "run", "--at-most", "1h", "--once", "v1", "job", "--", "sh", "-c", "[ $CLAVIGER_ATTEMPT = 2 ]");
        claviger(124, "run", "--at-most", "100ms", "a", "b", "--", "sh", "-c", "trap 'exit 0' TERM; sleep 600 & wait");
    }

    @Test
    void O10_aSuspendedJobHandlesItsTerm() throws Exception {
        String job = "trap 'exit 0' TERM; kill -STOP $$";
        assertThat(claviger(124, "run", "--at-most", "200ms", "--grace", "1m", "job", "--", "sh", "-c", job))
                .doesNotContain("KILL");
    }

    @Test
    void O11_theCheckEndsWithZeroOnlyIfItFindsJobsAndAllAreHealthy() throws Exception {
        assertThat(claviger(1, "once", "check")).contains("no job was found");
        claviger(0, "run", "--once-per", RARE, "poll", "--", "true");
        Instant past = Instant.parse("2020-03-27T18:30:00Z");
        Clock then = Clock.fixed(past, ZoneOffset.UTC);
        others.once("export", "v1").withClock(then).run(attempt -> {});
        assertThat(claviger(0, "once", "check", "--within", "1h"))
                .containsPattern("poll +ok")
                .doesNotContain("export");
        claviger(0, "once", "check", "export");
        assertThat(claviger(1, "once", "check", "--within", "26h", "export")).contains("overdue", "no success within");
        assertThat(claviger(1, "once", "check", "poll", "pol")).containsPattern("pol +missing");
        String name = "a\"b\\\nc";
        others.onceAt(name, past, past.plus(Duration.ofDays(3))).withClock(then).run(attempt -> {});
        assertThat(claviger(1, "once", "check"))
                .containsPattern("overdue  2020-03-27 18:30  - +no run since it was due at 2020-03-30 18:30 UTC")
                .hasLineCount(3);
        assertThat(claviger(1, "once", "check", "--json")).containsPattern("\"due\": ?\"2020-03-30T18:35:00Z\"");
        assertThat(claviger(1, "once", "check", "--prometheus"))
                .contains("claviger_job_overdue{name=\"a\\\"b\\\\\\nc\"} 1", "claviger_job_overdue{name=\"poll\"} 0");
        claviger(0, "once", "forget", name, "--all");
        claviger(0, "once", "check");
    }

    @Test
    void O23_anExtraRunRepeatsAFailedPeriod_andAfterASuccessPrintsTheCommandForEach() throws Exception {
        Clock earlier =
                Clock.fixed(OffsetDateTime.now(ZoneOffset.UTC).minusMonths(1).toInstant(), ZoneOffset.UTC);
        Once previous = others.oncePer("job", CalendarPeriod.MONTH).withClock(earlier);
        String key = previous.key();
        try (Lease lease = previous.lock().acquire()) {
            ((Attempt) previous.begin(lease).join()).failed().join();
        }
        assertThat(claviger(
                        0,
                        "run",
                        "--once-per",
                        "month",
                        "--again",
                        "job",
                        "--",
                        "sh",
                        "-c",
                        "test $CLAVIGER_ONCE_KEY = " + key))
                .contains("this extra run repeats 'job' with the key '" + key + "'");

        assertThat(claviger(2, "run --once-per month --tolerance=1h --again job -- test --again".split(" ")))
                .contains("claviger run --once " + key + " --again job -- test --again. ")
                .contains("claviger run --once-per month '--tolerance=1h' job -- test --again");
        assertThat(claviger(2, "run --once-per month --again job -- test db://u:pw@host".split(" ")))
                .contains("the same command with --once " + key, "the same command without --again")
                .doesNotContain("db://");
        assertThat(claviger(1, "once", "check")).contains("could mean two runs");
        claviger(1, "run --once-per month job -- false".split(" "));
        assertThat(claviger(0, "run --once-per month --again job -- true".split(" ")))
                .isEmpty();
    }

    @Test
    void O11_afterARunWasMadeUpByItsKey_theScheduleDecidesWhenTheNextIsDue() throws Exception {
        Instant start = Instant.parse("2020-03-25T02:00:00Z");
        Instant next = start.plus(Duration.ofDays(1));
        Occurrence wednesday = new Occurrence(
                "2020-03-25T02:00Z",
                "0 3 * * 1-5",
                "Europe/Berlin",
                start,
                next,
                next.plusSeconds(300),
                Duration.ofDays(9));
        Once.recurring(others, "job", clock -> wednesday)
                .withClock(Clock.fixed(start, ZoneOffset.UTC))
                .run(attempt -> {});
        claviger(0, "run --once 2020-03-26T02:00Z job -- true".split(" "));
        claviger(0, "run --once 2020-03-27T02:00Z job -- true".split(" "));
        assertThat(claviger(1, "once", "check")).contains("it was due at 2020-03-30 01:00 UTC");
    }
}
