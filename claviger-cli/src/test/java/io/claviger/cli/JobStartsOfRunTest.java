package io.claviger.cli;

import static io.claviger.cli.NotifiedHosts.RARE;
import static io.claviger.fixtures.Await.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.LockListener;
import io.claviger.RejectedException;
import io.claviger.UnavailableException;
import io.claviger.cli.command.ConnectionSettings;
import io.claviger.cli.process.Signals;
import io.claviger.kv.Value;
import io.claviger.spi.AcquireRequest;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Queue;
import java.util.UUID;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests starts of {@code claviger run} that fail, do nothing or meet an outage, and the settings of a job. */
@SuppressWarnings("NullAway.Init") // The fields are set before each test.
class JobStartsOfRunTest {
    private final String url = "local:" + UUID.randomUUID();
    private final LockClient others = LockClient.connect(url);
    private final Queue<RuntimeException> failures = new ConcurrentLinkedQueue<>();
    private final ConnectionSettings.ClientFactory opener = connection -> {
        RuntimeException failure = failures.poll();
        if (failure != null) {
            throw failure;
        }
        return LockClient.connect(url);
    };

    @TempDir
    private Path home;

    private NotifiedHosts host;

    @BeforeEach
    void create() {
        host = new NotifiedHosts(opener, Map.of(), home);
    }

    @AfterEach
    void close() {
        others.close();
    }

    private String claviger(int status, String line) throws Exception {
        return host.claviger(
                status, line.replace(' ', '\n').replace("RARE", RARE).split("\n", -1));
    }

    @Test
    void O19_eachWayNotToStartShowsAsFailed_withItsStatus() throws Exception {
        Path script = Files.writeString(home.resolve("job"), "#!/none/interpreter\n");
        host.job(126, "a", script.toString());
        assertThat(script.toFile().setExecutable(true)).isTrue();
        host.job(127, "b", script.toString());
        claviger(2, "run --once-per RARE --at-most 0 c -- true");
        claviger(127, "run --once-per day d -- /none/job");
        assertThat(claviger(1, "once check"))
                .containsPattern("a +failed .*Permission denied .126.")
                .containsPattern("b +failed .*interpreter is missing.* .127.")
                .containsPattern("c +failed .*--at-most 0 is too short.* .2.")
                .containsPattern("d +failed .*not found");
        assertThat(claviger(1, "once check --json d")).contains("\"last_run\":null", "\"failure\":\"the command");
        assertThat(claviger(0, "once ls")).contains("no run-once job has run");
    }

    @Test
    void O19_aNewJobThatDoesNotGetItsLockIsKnown() throws Exception {
        try (Lease held = others.lock("job").acquire()) {
            assertThat(claviger(0, "run --once-per RARE --skip " + held.name() + " -- false"))
                    .isEmpty();
        }
        assertThat(claviger(0, "once check")).containsPattern("job +running .*has not got its lock");
    }

    @Test
    void O20_aStartFarFromItsScheduleSaysSo_andTheCheckShowsIt() throws Exception {
        // The start takes its time from date(1) in whole seconds, so the run must have ended earlier.
        host.job(0, "job", "true");
        others.keyValues()
                .entries(".claviger/once/job/2")
                .forEach(run -> others.keyValues()
                        .put(
                                run.key(),
                                Value.text(run.value().asText().replaceFirst("started_ms=\\d+", "started_ms=1"))));
        assertThat(host.job(0, "job", "false"))
                .contains("not started: 'job' has succeeded for ", "-02-29 00:00 UTC", "in UTC", "--again")
                .hasLineCount(1);
        host.job(0, "job", "false");
        assertThat(claviger(0, "once check")).containsPattern("job +ok .*2 starts since then did nothing");
    }

    @ParameterizedTest
    @ValueSource(strings = {"--skip", "--wait 1h", "--no-wait"})
    void O21_aScheduledStartOutlastsAnOutageInSilence(String option) throws Exception {
        failures.add(new UnavailableException("refused"));
        assertThat(claviger(1, "run --once-per RARE " + option + " job -- false"))
                .isEmpty();
    }

    @Test
    void O21_aConnectTimeoutInAVariableDoesNotEndTheRetries() throws Exception {
        failures.add(new UnavailableException("refused"));
        Map<String, String> variables = Map.of("CLAVIGER_CONNECT_TIMEOUT", "1s");
        assertThat(InProcessCli.start(opener, variables, "run", "--once-per", RARE, "job", "--", "true")
                        .status())
                .isZero();
    }

    @ParameterizedTest
    @ValueSource(strings = {"--once-per RARE --connect-timeout 1s", "--once v1"})
    void O21_otherStartsKeepTheirLimits_unlessTheyAskToOutlastOutages(String options) throws Exception {
        failures.add(new UnavailableException("refused"));
        String error = claviger(125, "run " + options + " job -- true");
        assertThat(error).contains("refused");
        assertThat(error.contains("remove --connect-timeout")).isEqualTo(options.contains("--once-per"));

        failures.add(new UnavailableException("refused"));
        assertThat(claviger(1, "run --outlast-outages " + options + " job -- false"))
                .isEmpty();
    }

    @Test
    void O21_aRefusalOrASignalEndsTheStartAtOnce() throws Exception {
        failures.add(new RejectedException("wrong password"));
        assertThat(host.job(125, "job", "true")).contains("wrong password");
        for (int count = 0; count < 1_000; count++) {
            failures.add(new UnavailableException("refused"));
        }
        InProcessCli start = InProcessCli.start(opener, "run", "--once-per", RARE, "job", "--", "true");
        await("it has tried").until(() -> failures.size() < 1_000);
        start.signal(Signals.Kind.TERM);
        assertThat(start.status()).isEqualTo(143);
    }

    @Test
    void O22_aMutedJobPassesTheCheck_andKeepsItsState() throws Exception {
        assertThat(claviger(1, "once mute job --for 2d")).contains("there is no job");
        host.job(1, "job", "false");
        assertThat(claviger(2, "once mute job")).contains("--for is missing");
        assertThat(claviger(0, "once mute job --for 2d")).contains("muted until");
        assertThat(claviger(0, "once check"))
                .containsPattern("job +muted .*until .*attempt 1 failed .*no retry is planned");
        assertThat(claviger(0, "once check --json")).contains("\"state\":\"failed\"", "\"muted\":true");
        claviger(0, "once mute job --for 0");
        claviger(1, "once check");
    }

    @Test
    void O23_againRunsAfterTheLastAttemptAndAfterASuccess_butNeverFromAVariable() throws Exception {
        claviger(1, "run --once v1 --attempts 1 job -- false");
        assertThat(claviger(121, "run --once v1 --attempts 1 job -- true")).contains("--again");
        claviger(0, "run --once v1 --attempts 1 --again job -- true");
        claviger(1, "run --once v1 --again --skip job -- false");
        assertThat(claviger(0, "once ls")).containsPattern("succeeded +\\S+ +2 ");
        assertThat(InProcessCli.start(
                                opener, Map.of("CLAVIGER_AGAIN", "true"), "run", "--once", "v1", "job", "--", "false")
                        .status())
                .isNotEqualTo(1);
        try (Lease held = others.lock("job").acquire()) {
            claviger(123, "run --once v1 --again --no-wait " + held.name() + " -- true");
        }
        assertThat(claviger(2, "run --again job -- true")).contains("needs --once");
    }

    @Test
    void O24_aJobHasAToleranceAndSeveralSchedules_inAnyOrder() throws Exception {
        String other = "0 12 29 2 *";
        host.job(0, "job", "true");
        assertThat(host.claviger(0, "run", "--once-per", other, "job", "--", "true"))
                .contains("give each line all schedules", "--once-per '" + RARE + "; " + other + "'");
        host.claviger(0, "run", "--once-per", other + ";" + RARE, "--tolerance", "1h", "both", "--", "true");
        assertThat(host.claviger(0, "run", "--once-per", RARE + " ; " + other, "--tolerance=1h", "both", "--", "false"))
                .doesNotContain("WARNING");
        assertThat(claviger(0, "once check --json both"))
                .contains("\"schedule\":\"" + RARE + "; " + other + "\"")
                .containsPattern("\"due\":\"[^T]*T(01|13):00:00Z\"");
        assertThat(host.claviger(2, "run", "--once-per", RARE + ";", "job", "--", "true"))
                .contains("empty schedule");
        assertThat(host.claviger(2, "run", "--once-per", RARE + "; 0 24 * * *", "job", "--", "true"))
                .contains("contains '0 24 * * *', which has '24'");
        assertThat(host.claviger(2, "run", "--once-per", "@every 5m", "job", "--", "true"))
                .contains("no fixed times");
        assertThat(claviger(2, "run --once v1 --tolerance 1h job -- true")).contains("needs --once-per");
        assertThat(claviger(2, "run --once-per day --tolerance 0 job -- true")).contains("above 0");
    }

    @Test
    void O18_hugeAndOddFieldsAreCutAndEscaped() throws Exception {
        String host = "%1B%5B2J" + "h".repeat(300_000);
        others.keyValues()
                .put(
                        ".claviger/once/odd/v1",
                        Value.text("format=1&state=failed&attempts=1&token=1&started_ms=1&host=" + host));
        others.keyValues()
                .put(
                        ".claviger/once/odd/v2",
                        Value.text("format=1&state=failed&attempts=1&token=1&host=h&started_ms=" + Long.MIN_VALUE
                                + "&duration_ms=" + Long.MAX_VALUE));
        for (String printed :
                new String[] {claviger(0, "once ls"), claviger(0, "once ls --json"), claviger(1, "once check odd")}) {
            assertThat(printed).hasSizeLessThan(1_500).contains("hhh").doesNotContain("\u001b");
        }
    }

    @Test
    void O21_anOutageDoesNotUseUpTheWait() throws Exception {
        Queue<Duration> waits = new ConcurrentLinkedQueue<>();
        LockListener listener = new LockListener() {
            @Override
            public Use requested(AcquireRequest request) {
                waits.add(request.waitLimit().orElseThrow());
                return new Use() {};
            }
        };
        // The backoff alone takes a second.
        failures.add(new UnavailableException("refused"));
        InProcessCli start = InProcessCli.start(
                connection -> opener.open(connection).withListener(listener),
                "run --once v1 --wait 1s --outlast-outages job -- true".split(" "));
        assertThat(start.status()).isZero();
        assertThat(waits.remove()).isPositive();
    }
}
