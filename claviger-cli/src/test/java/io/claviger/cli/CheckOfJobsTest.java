package io.claviger.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.claviger.LockClient;
import io.claviger.RejectedException;
import io.claviger.cli.command.BackendClientFactory;
import io.claviger.client.RemoteConfig;
import io.claviger.fixtures.server.Identities;
import io.claviger.fixtures.server.TestServer;
import io.claviger.internal.JobAndPoolNames;
import io.claviger.internal.UrlEncodedFields;
import io.claviger.kv.PutOptions;
import io.claviger.kv.Value;
import io.claviger.server.security.Security;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.UUID;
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
    private String message() throws Exception {
        Path file = Files.writeString(folder.resolve("message"), "");
        assertThat(claviger(0, "once", "check", "--on-change", "cat >'" + file + "'"))
                .isEmpty();
        return Files.readString(file);
    }

    @Test
    void O19_aCommandThatCannotStartUnderAKeyFailsItsJob_untilTheNextRun() throws Exception {
        claviger(127, "run", "--once", "v41", "migrate", "--", "/none/migrate");
        assertThat(claviger(1, "once", "check", "migrate")).contains("failed", "could not start", "(127)");
        assertThat(claviger(1, "once", "check")).contains("no periodic job");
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
