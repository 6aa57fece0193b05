package io.claviger.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.RejectedException;
import io.claviger.cli.command.BackendClientFactory;
import io.claviger.client.RemoteAdmin;
import io.claviger.client.RemoteConfig;
import io.claviger.fixtures.server.Identities;
import io.claviger.fixtures.server.TestServer;
import io.claviger.internal.text.JobAndPoolNames;
import io.claviger.internal.text.UrlEncodedFields;
import io.claviger.kv.PutOptions;
import io.claviger.kv.Value;
import io.claviger.once.CalendarPeriod;
import io.claviger.server.security.Security;
import io.claviger.wire.HistoryEvent;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests {@code once check} with keys of the user's choice, mutes, odd records and a limit of records. */
class CheckOfJobsTest {
    /** Its key does not change during a test. */
    private static final String RARE = "0 0 29 2 *";

    private final String url = "local:" + UUID.randomUUID();
    private final LockClient others = LockClient.connect(url);

    @TempDir
    @SuppressWarnings("NullAway.Init") // JUnit sets this field.
    private Path folder;

    @AfterEach
    void close() {
        others.close();
    }

    private String claviger(int status, String... words) throws Exception {
        InProcessCli command = InProcessCli.start(
                connection -> LockClient.connect(url), Map.of("TZ", "UTC", "HOME", folder.toString()), words);
        assertThat(command.status()).as(command.out() + command.err()).isEqualTo(status);
        return command.out() + command.err();
    }

    /** Returns the message of one check; empty without one. */
    private String message(String... options) throws Exception {
        Path file = Files.writeString(folder.resolve("message"), "");
        Stream<String> check = Stream.of("once", "check", "--on-change", "cat >'" + file + "'");
        assertThat(claviger(0, Stream.concat(check, Stream.of(options)).toArray(String[]::new)))
                .isEmpty();
        return Files.readString(file);
    }

    @Test
    void O11_theCheckReportsAFailedMigration_andItsRecovery() throws Exception {
        assertThat(claviger(1, "once", "check")).contains("no job was found");
        claviger(0, "run", "--once", "7", "invoice/7", "--", "true");
        assertThat(claviger(0, "once", "check")).doesNotContain("invoice");
        claviger(0, "run", "--once-per", RARE, "backup", "--", "true");
        claviger(1, "run", "--once", "v42", "migrate", "--", "false");

        assertThat(claviger(1, "once", "check"))
                .containsSubsequence("migrate", "failed", "backup")
                .doesNotContain("invoice");
        assertThat(claviger(1, "once", "check", "--prometheus")).contains("claviger_job_failed{name=\"migrate\"} 1");
        assertThat(List.of(message(), message("--with-keys")))
                .allMatch(text -> text.matches("(?s).*migrate +failed.*"));
        assertThat(message() + message("--with-keys")).isEmpty();
        claviger(0, "run", "--once", "v42", "migrate", "--", "true");
        assertThat(message()).contains("migrate", "ok").doesNotContain("invoice");
        assertThat(message()).isEmpty();
    }

    @Test
    void O9_twoSchedulesThatAlternateFailTheCheck_andAreReportedOnce() throws Exception {
        Instant now = Instant.now();
        for (int minutes = 100; minutes > 0; minutes -= 30) {
            Instant time = now.minus(Duration.ofMinutes(minutes));
            others.onceAt("sync", time, time.plus(Duration.ofHours(1))).run(attempt -> {});
        }
        assertThat(claviger(1, "once", "check")).containsPattern("sync +ok .*two schedules in turn");
        assertThat(claviger(1, "once", "check", "--prometheus")).contains("claviger_job_warning{name=\"sync\"} 1");
        assertThat(message()).contains("two schedules in turn");
        assertThat(message()).isEmpty();
        claviger(0, "run", "--once-per", "hour", "sync", "--", "true");
        assertThat(message()).contains("no longer alternate");
        claviger(0, "once", "check");
    }

    @Test
    void O29_oldRunsAreForgottenOnlyWithAPrefix_anAge_andAConfirmation() throws Exception {
        Clock earlier = Clock.offset(Clock.systemUTC(), Duration.ofDays(-91));
        others.once("invoice/1", "1").withClock(earlier).run(attempt -> {});
        others.once("invoice/2", "2").run(attempt -> {});
        assertThat(claviger(2, "once", "forget", "--prefix", "", "--older-than", "90d", "--yes"))
                .contains("is empty");
        assertThat(claviger(2, "once", "forget", "--prefix", "invoice/", "--yes"))
                .contains("needs --older-than");
        assertThat(claviger(2, "once", "forget", "--older-than", "90d", "invoice/1", "1"))
                .contains("needs --prefix");
        assertThat(claviger(2, "once", "forget", "--prefix", "invoice/", "--older-than", "90", "--yes"))
                .contains("unit");
        assertThat(claviger(2, "once", "forget", "--prefix", "invoice/", "--older-than", "1M15d", "--yes"))
                .contains("minutes or months");
        assertThat(claviger(2, "once", "forget", "--prefix", "invoice/", "--older-than", "6M", "--yes"))
                .contains("months");
        assertThat(claviger(2, "once", "forget", "--prefix", "i", "--older-than", "90d", "x"))
                .contains("NAME");
        assertThat(claviger(2, "once", "forget", "--prefix", "invoice/", "--older-than", "90d"))
                .contains("1 run ", "--yes");
        assertThat(claviger(0, "once", "forget", "--prefix", "invoice/", "--older-than", "90d", "--yes"))
                .contains("forgot 1 run ");
        assertThat(claviger(0, "once", "ls")).contains("invoice/2").doesNotContain("invoice/1");
    }

    @Test
    void O29_keepNeedsAKeyAndAUnit_andHasNoVariable() throws Exception {
        assertThat(claviger(2, "run", "--keep", "90d", "job", "--", "true")).contains("needs --once");
        assertThat(claviger(2, "run", "--keep", "90d", "--once-per", "day", "job", "--", "true"))
                .contains("needs --once");
        assertThat(claviger(2, "run", "--keep", "90", "--once", "k", "job", "--", "true"))
                .contains("unit");
        assertThat(claviger(2, "run", "--keep", "3M", "--once", "k", "job", "--", "true"))
                .contains("minutes or months");
        assertThat(claviger(2, "run", "--keep", "0", "--once", "k", "job", "--", "true"))
                .contains("for ever");
        InProcessCli.start(
                        connection -> LockClient.connect(url),
                        Map.of("CLAVIGER_KEEP", "1d"),
                        "run",
                        "--once",
                        "k",
                        "job",
                        "--",
                        "true")
                .status();
        assertThat(others.keyValues()
                        .get(JobAndPoolNames.onceRecord("job", "k"))
                        .orElseThrow()
                        .timeLeft())
                .isEmpty();
    }

    @Test
    void O19_theRoleLockLeavesNoRefusalInTheHistory_andNoStartOfAnUnwatchedJob() throws Exception {
        try (TestServer server = TestServer.builder()
                        .identities(
                                folder, Identities.identity("ops", "*=admin"), Identities.identity("team", "job=lock"))
                        .start();
                LockClient team = RemoteConfig.parse(server.url()).toBuilder()
                        .password(Identities.password("team"))
                        .build()
                        .connect();
                RemoteAdmin ops = RemoteConfig.parse(server.url()).toBuilder()
                        .password(Identities.password("ops"))
                        .build()
                        .connectAdmin()) {
            NotifiedHosts host = new NotifiedHosts(
                    new BackendClientFactory(),
                    Map.of("CLAVIGER_URL", server.url(), "CLAVIGER_PASSWORD", Identities.password("team")),
                    folder);
            try (Lease taken = team.lock("job").acquire()) {
                host.claviger(123, "run", "--once-per", RARE, "--no-wait", taken.name(), "--", "true");
            }
            host.claviger(127, "run", "--once", "k", "job", "--", "/none/job");
            host.job(127, "job", "/none/job");
            host.claviger(0, "once", "mute", "job", "--for", "1h");
            host.claviger(0, "once", "mute", "job", "--for", "0");
            host.job(0, "job", "true");
            team.oncePer("job", CalendarPeriod.DAY)
                    .unwatched()
                    .withLog((level, text) -> {})
                    .run(attempt -> {});
            assertThat(team.keyValues().exists(JobAndPoolNames.onceStartNote("job")))
                    .isFalse();
            assertThat(ops.history("", 0, 100).events())
                    .extracting(HistoryEvent::kind)
                    .isNotEmpty()
                    .doesNotContain(HistoryEvent.Kind.REFUSED);

            assertThatThrownBy(() -> team.keyValues().put(JobAndPoolNames.onceMute("job"), Value.text("x")))
                    .isInstanceOf(RejectedException.class);
            assertThatThrownBy(() -> team.keyValues().delete(JobAndPoolNames.onceKeyedStart("job")))
                    .isInstanceOf(RejectedException.class);
            assertThat(ops.history("", 0, 100).events())
                    .extracting(HistoryEvent::kind)
                    .containsOnlyOnce(HistoryEvent.Kind.REFUSED);
        }
    }

    @Test
    void O19_aCommandThatCannotStartUnderAKeyFailsItsJob_untilTheNextRun() throws Exception {
        claviger(127, "run", "--once", "v41", "migrate", "--", "/none/migrate");
        assertThat(claviger(1, "once", "check", "migrate")).contains("failed", "could not start", "(127)");
        assertThat(claviger(1, "once", "check")).contains("migrate", "could not start");
        claviger(0, "run", "--once", "v41", "migrate", "--", "true");
        claviger(0, "once", "check", "migrate");

        claviger(127, "run", "--once", "v42", "migrate", "--", "/none/migrate");
        assertThat(claviger(1, "once", "check", "migrate")).contains("failed", "(127)");
        claviger(0, "run", "--once", "v43", "migrate", "--", "true");
        claviger(127, "run", "--once", "v41", "migrate", "--", "/none/migrate");
        claviger(0, "once", "check", "migrate");

        claviger(0, "once", "forget", "migrate", "--all");
        assertThat(others.keyValues().entries(JobAndPoolNames.ONCE_PREFIX)).isEmpty();
    }

    @Test
    void O19_aFailedStartUnderAKeyLeavesAPeriodicJobAlone() throws Exception {
        claviger(0, "run", "--once-per", RARE, "job", "--", "true");
        claviger(127, "run", "--once", "extra", "job", "--", "/none/job");
        claviger(0, "once", "check", "job");
        claviger(0, "once", "check");
    }

    @Test
    void O19_theStoredFormOfAFailedStartUnderAKeyIsRead() throws Exception {
        others.keyValues()
                .put(
                        ".claviger/once/migrate/.item/check/    ",
                        Value.text("format=1&key=v42&host=web1&started_ms=1774839601000&error=not+found&status=127"));
        assertThat(claviger(1, "once", "check", "migrate")).contains("could not start on web1: not found (127)");
    }

    @Test
    void O25_aJobThatIsStillWrongAfterItsMuteIsReportedAgain() throws Exception {
        claviger(1, "run", "--once-per", RARE, "job", "--", "false");
        assertThat(message()).contains("job", "failed");
        claviger(0, "once", "mute", "job", "--for", "2d");
        assertThat(message()).isEmpty();
        assertThat(message()).isEmpty();
        claviger(0, "once", "mute", "job", "--for", "0");
        assertThat(message()).contains("job", "failed");
        assertThat(message()).isEmpty();

        claviger(0, "once", "mute", "job", "--for", "2d");
        assertThat(message()).isEmpty();
        claviger(0, "run", "--once-per", RARE, "job", "--", "true");
        assertThat(message()).contains("it has recovered, and is muted until");
        assertThat(message()).isEmpty();
    }

    @Test
    void O25_aCheckWithoutRoomForItsRecordSaysSoOnce() throws Exception {
        Path access = AccessFiles.write(
                folder.resolve("access.yaml"), "allow: {'*': [lock, write]}, limits: {record-bytes: 4KiB}");

        Path mail = folder.resolve("mail");
        String password = Identities.password("billing");
        try (TestServer server = TestServer.builder()
                .security(Security.builder().accessFile(access).build())
                .start()) {
            String address = server.url() + "?connect-timeout=60s";
            Map<String, String> environment =
                    Map.of("HOME", folder.toString(), "CLAVIGER_URL", address, "CLAVIGER_PASSWORD", password);
            String[] check = {"once", "check", "backup", "--on-change", "cat >>'" + mail + "'"};
            try (LockClient billing = RemoteConfig.parse(address).toBuilder()
                    .password(password)
                    .build()
                    .connect()) {
                assertThatThrownBy(() -> {
                            for (int i = 0; i < 4_096; i++) {
                                billing.keyValues().put("k" + i, Value.text("v"));
                            }
                        })
                        .isInstanceOf(RejectedException.class);
                for (int i = 0; i < 3; i++) {
                    assertThat(InProcessCli.start(new BackendClientFactory(), environment, check)
                                    .status())
                            .isEqualTo(125);
                }
                assertThat(Files.readString(mail))
                        .containsOnlyOnce("(store)")
                        .contains("record-bytes")
                        .doesNotContain("backup");
                billing.keyValues()
                        .entries("k")
                        .forEach(record -> billing.keyValues().delete(record.key()));
            }
            assertThat(InProcessCli.start(new BackendClientFactory(), environment, check)
                            .status())
                    .isZero();
            assertThat(Files.readString(mail)).containsOnlyOnce("backup");
        }
    }

    @Test
    void O18_aSummaryWithAnImpossibleKeyDoesNotEndTheCheck() throws Exception {
        claviger(1, "run", "--once-per", RARE, "beta/backup", "--", "false");
        String run = "format=1&state=running&attempts=1&host=web1&token=7&started_ms=1000"
                + "&schedule=day&zone=UTC&scheduled_ms=0&next_ms=86400000&due_ms=172800000";
        String summary = UrlEncodedFields.ofFormat(1)
                .add("run_key", "k".repeat(1_024))
                .add("run", run)
                .encoded();
        others.keyValues()
                .put(
                        JobAndPoolNames.onceSummary("alpha/odd"),
                        Value.text(summary),
                        PutOptions.timeToLive(Duration.ofDays(1)));
        assertThat(claviger(1, "once", "check")).contains("beta/backup", "alpha/odd");
        assertThat(message()).contains("beta/backup");
    }
}
