package io.claviger.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.UnavailableException;
import io.claviger.cli.command.BackendClientFactory;
import io.claviger.cli.command.ConnectionSettings;
import io.claviger.cli.process.ShellCommandRunner;
import io.claviger.fixtures.server.Identities;
import io.claviger.fixtures.server.TestServer;
import io.claviger.kv.Value;
import io.claviger.once.Attempt;
import io.claviger.once.CalendarPeriod;
import io.claviger.once.Once;
import io.claviger.server.FrontAddress;
import io.claviger.server.security.Security;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests {@code once check --on-change}. */
@SuppressWarnings("NullAway.Init") // The fields are set before each test.
class JobNotificationsTest {
    private final String url = "local:" + UUID.randomUUID();
    private final LockClient others = LockClient.connect(url);
    private volatile boolean down;
    private final ConnectionSettings.ClientFactory opener = connection -> {
        if (down) {
            throw new UnavailableException("lock1 refuses connections");
        }
        return LockClient.connect(url);
    };

    @TempDir
    private Path home;

    private NotifiedHosts hosts;

    @BeforeEach
    void create() {
        hosts = new NotifiedHosts(opener, Map.of(), home);
    }

    @AfterEach
    void close() {
        others.close();
    }

    @Test
    void O38_theRoleLockSufficesToKeepFailedAttempts() throws Exception {
        Path access = AccessFiles.write(home.resolve("access.yaml"), "allow: {sync: [lock]}");
        try (TestServer server = TestServer.builder()
                .security(Security.builder().accessFile(access).build())
                .start()) {
            hostsOf("billing", server).assertFailedAttemptsAreKept("sync");
            hostsOf("billing", server).claviger(125, "once", "log", "other");
        }
    }

    @Test
    void O25_theRoleLockSuffices_andIdentitiesDoNotSwallowEachOthersMessages() throws Exception {
        Path access = AccessFiles.write(
                home.resolve("access.yaml"), "allow: {backup: [lock], new: [lock], 'once-check/*': [lock]}");
        try (TestServer server = TestServer.builder()
                .security(Security.builder().accessFile(access).build())
                .start()) {
            NotifiedHosts billing = hostsOf("billing", server);
            NotifiedHosts ops = hostsOf("ops", server);
            billing.assertOneMessageForEachChange("backup");
            ops.job(1, "other", "false");
            billing.claviger(1, "run", "--once-per", "month", "new", "--", "false");
            assertThat(billing.check(1)).contains("new").doesNotContain("other");
            assertThat(ops.check(1)).contains("new", "other");
            assertThat(billing.check(1) + ops.check(1)).isEmpty();
            assertThat(billing.claviger(125, "once", "check", "--on-change", billing.command(), "--lock-prefix", "x/"))
                    .contains("Add the role lock");
            ops.claviger(0, "once", "forget", "backup", "--all");
            assertThat(ops.claviger(1, "once", "check")).doesNotContain("backup");
        }
    }

    private NotifiedHosts hostsOf(String identity, TestServer server) {
        return new NotifiedHosts(
                new BackendClientFactory(),
                Map.of(
                        "CLAVIGER_URL", FrontAddress.text(server.text()),
                        "CLAVIGER_PASSWORD", Identities.password(identity),
                        "CLAVIGER_CONNECT_TIMEOUT", "60s"),
                home);
    }

    @Test
    void O25_aFailedCommandIsRepeated_andEachCommandAndListHasItsOwnMessages() throws Exception {
        String name = "$(touch " + home.resolve("injected") + ")";
        hosts.claviger(1, "run", "--literal", "--once-per", "month", name, "--", "false");
        String fragile = "echo no mail; test -e '" + home.resolve("works") + "' && " + hosts.command();
        assertThat(hosts.claviger(1, "once", "check", "--on-change", fragile)).contains("status 1: no mail");
        Files.writeString(home.resolve("works"), "");
        assertThat(hosts.claviger(0, "once", "check", "--on-change", fragile)).isEmpty();
        assertThat(hosts.takeMessages()).contains(name);
        assertThat(hosts.check(1)).contains(name);
        assertThat(hosts.check(1, "--json")).contains("\"state\":\"failed\"", "\"critical\":true");
        assertThat(hosts.check(1, "absent")).containsPattern("absent +missing");
        assertThat(hosts.check(1) + hosts.check(1, "absent")).isEmpty();
        assertThat(home.resolve("injected")).doesNotExist();
    }

    @Test
    void O25_aNewAttemptIsNoRecovery_andNoJobAtAllIsReported() throws Exception {
        assertThat(hosts.check(1)).contains("no job was found");
        Once job = others.oncePer("job", CalendarPeriod.MONTH).withCurrentKey();
        try (Lease lease = job.lock().acquire()) {
            ((Attempt) job.begin(lease).join()).failed().join();
            assertThat(hosts.check(1)).containsPattern("job +failed");
            Attempt second = (Attempt) job.begin(lease).join();
            assertThat(hosts.check(1)).isEmpty();
            second.failed().join();
            assertThat(hosts.check(1)).isEmpty();
        }
    }

    @Test
    void O25_aJobWithTheNameOfAllJobsIsReportedOnce() throws Exception {
        hosts.job(1, "(all jobs)", "false");
        assertThat(hosts.check(1)).containsPattern("all jobs\\) +failed");
        assertThat(hosts.check(1)).isEmpty();
    }

    @Test
    void O25_aHostReportsAnOutageAndItsEnd_onceEach() throws Exception {
        hosts.job(1, "job", "false");
        assertThat(hosts.check(1)).containsPattern("job +failed");
        down = true;
        assertThat(hosts.check(1)).containsPattern("unreachable .*lock1 refuses connections");
        assertThat(hosts.check(1)).isEmpty();
        down = false;
        assertThat(hosts.check(1)).containsPattern("store. +ok").hasLineCount(2);
        assertThat(hosts.check(1)).isEmpty();
    }

    @Test
    void O25_moreJobsThanFitIntoOneRecordAreReportedOnce() throws Exception {
        for (int job = 0; job < 5_001; job++) {
            others.keyValues()
                    .put(
                            ".claviger/once/" + job + "/  ",
                            Value.text(
                                    "format=1&key=k&schedule=&zone=&scheduled_ms=1&next_ms=2&due_ms=3&host=&started_ms=1"));
        }
        assertThat(hosts.check(1)).hasLineCount(5_002);
        assertThat(hosts.check(1)).isEmpty();
    }

    @Test
    void O25_aCommandThatHangsIsKilled_evenIfItReadsNothing() throws Exception {
        assertThat(ShellCommandRunner.run("sleep 600; :", "x".repeat(1 << 20), Duration.ofMillis(50)))
                .contains("was killed after 50ms");
    }

    @Test
    void wrongOptionsAreRefused() throws Exception {
        assertThat(hosts.claviger(2, "once", "check", "--on-change", " ")).contains("is empty");
        assertThat(hosts.claviger(2, "once", "check", "--on-change", "cat", "--prometheus"))
                .contains("combined");
        assertThat(hosts.claviger(2, "once", "check", "--lock-prefix", "a/")).contains("needs --on-change");
    }
}
