package io.claviger.cli;

import static io.claviger.fixtures.Await.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.RejectedException;
import io.claviger.cli.command.BackendClientFactory;
import io.claviger.client.RemoteAdmin;
import io.claviger.client.RemoteConfig;
import io.claviger.election.LeaderElection;
import io.claviger.fixtures.server.Identities;
import io.claviger.fixtures.server.TestServer;
import io.claviger.ldlm.LdlmClient;
import io.claviger.ldlm.LdlmException;
import io.claviger.ldlm.LdlmRefusedException;
import io.claviger.server.FrontAddress;
import io.claviger.server.SocketConfig;
import io.claviger.server.access.AccessRules;
import io.claviger.server.security.Security;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.slf4j.LoggerFactory;

/** Runs the commands and the Java clients as an identity that may only lock {@code billing/*}. */
@Tag("full")
class RefusedCommandsE2eTest {
    @TempDir
    Path folder;

    private TestServer server;

    @BeforeEach
    void start() throws Exception {
        Path file = AccessFiles.write(
                folder.resolve("access.yaml"), "allow: {'billing/*': [lock], pool: [lock]}, limits: {claims: 3}");
        server = TestServer.builder()
                .grpc()
                .security(Security.builder().accessFile(file).build())
                .config(config -> config.socket(new SocketConfig(folder.resolve("socket"), true)))
                .start();
    }

    @AfterEach
    void stop() {
        server.close();
    }

    private String url() {
        return server.url();
    }

    private RemoteConfig as(String identity) {
        return RemoteConfig.parse(url()).toBuilder()
                .password(Identities.password(identity))
                .build();
    }

    private InProcessCli claviger(String identity, String... words) {
        return InProcessCli.start(
                new BackendClientFactory(),
                Map.of("CLAVIGER_URL", url(), "CLAVIGER_PASSWORD", Identities.password(identity)),
                words);
    }

    private String output(String identity, String line) throws Exception {
        InProcessCli command = claviger(identity, line.split(" ", -1));
        assertThat(command.status()).as(line + ": " + command.err()).isZero();
        return command.out();
    }

    @Test
    void aJobIsToldOfItsRemovedPasswordAndContinuesWithTheNewOneInItsFile() throws Exception {
        Path password = Files.writeString(folder.resolve("password"), Identities.password("billing"));
        Path gate = folder.resolve("gate");
        String script = "touch \"$0.started\"; until test -e \"$0\"; do sleep 0.05; done";
        InProcessCli job = InProcessCli.start(
                new BackendClientFactory(),
                Map.of("CLAVIGER_URL", url(), "CLAVIGER_PASSWORD_FILE", password.toString()),
                "run",
                "--once",
                "k",
                "billing/1",
                "--",
                "sh",
                "-c",
                script,
                gate.toString());
        try {
            await("the job runs").until(() -> Files.exists(folder.resolve("gate.started")));
            Path access = folder.resolve("access.yaml");
            Files.writeString(
                    access,
                    Files.readString(access)
                            .replace(AccessRules.hash(Identities.password("billing")), AccessRules.hash("new")));
            await("the job is told")
                    .until(() -> job.err().contains("WARNING: the server no longer accepts this client"));
            Files.writeString(password, "new\n");
        } finally {
            Files.createFile(gate);
        }
        assertThat(job.status()).as(job.err()).isZero();
    }

    @Test
    void anEmptyHistoryDoesNotDenyTheEventsOfOthers() throws Exception {
        output("billing", "run billing/1 -- true");
        InProcessCli history = claviger("billing", "history");
        assertThat(history.status()).isZero();
        assertThat(history.err()).contains("no event that this client may read");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
            run hr/1 -- true                  | lock 'hr/1'. Add the role lock
            run --skip hr/1 -- true           | lock 'hr/1'. Add the role lock
            run --skip billing/1 hr/1 -- true | lock 'hr/1'. Add the role lock
            run --skip --once v hr/1 -- true  | lock 'hr/1'. Add the role lock
            run --one-of a,b hr/1 -- true     | lock 'hr/1'. Add the role lock
            hold hr/1                         | lock 'hr/1'. Add the role lock
            kv get billing/1                  | read 'billing/1'. Add the role read
            kv put billing/1 x                | write 'billing/1'. Add the role write
            why hr/1                          | see 'hr/1'. Add the role lock or read
            show hr/1                         | see 'hr/1'. Add the role lock or read
            unlock --all billing/1            | unlock 'billing/1'. Add the role admin
            unlock --all hr/1                 | unlock 'hr/1'. Add the role admin
            history billing/1                 | read the history of 'billing/1'. Add the role read
            sessions                          | list the sessions. Add the role read for '*'
            status                            | read the status of the server. Add the role read for '*'
            top                               | read the status of the server. Add the role read for '*'
            cluster status                    | list the nodes. Add the role read for '*'
            cluster remove b                  | change the cluster. Add the role admin for '*'
            """)
    void aRefusalNamesTheIdentityAndTheRole(String line, String refusal) throws Exception {
        InProcessCli command = claviger("billing", line.split(" ", -1));
        assertThat(command.status()).as(command.err()).isEqualTo(125);
        assertThat(command.err()).contains("billing may not " + refusal).hasLineCount(1);
        assertThat(command.out()).isEmpty();
    }

    @Test
    void lockIsEnoughForJobsAndPools_butNotToForgetARun() throws Exception {
        output("ops", "run --once v hr/job -- true");
        output("billing", "run --once v billing/job -- true");
        output("billing", "run --once v billing/job -- false");
        output("billing", "run --one-of a,b pool -- true");
        assertThat(output("billing", "once ls")).contains("billing/job").doesNotContain("hr/");
        InProcessCli forget = claviger("billing", "once", "forget", "billing/job", "v");
        assertThat(forget.status()).isEqualTo(125);
        assertThat(forget.err()).contains("Add the role write for 'billing/job'");
        output("ops", "once forget billing/job v");
    }

    @Test
    void doctorFindsNoFaultInMissingRoles() throws Exception {
        assertThat(output("billing", "doctor"))
                .contains("accepts this client's identity", "may not lock 'claviger-doctor'");
    }

    @Test
    void A4_aJobEndsWellAfterItsRoleWasRemoved_andTheNextOneIsRefused() throws Exception {
        Path started = folder.resolve("started");
        String script = "touch \"$0\"; while [ -e \"$0\" ]; do sleep 0.05; done";
        InProcessCli job =
                claviger("billing", "run", "--once", "v", "billing/1", "--", "sh", "-c", script, started.toString());
        try (LockClient client = as("billing").connect();
                RemoteAdmin admin = as("ops").connectAdmin()) {
            await("the job runs").until(() -> Files.exists(started));
            Lease held = client.lock("billing/2").acquire();
            CompletableFuture<Lease> waiter = client.lock("billing/1").acquireAsync();
            await("the client waits")
                    .until(() -> admin.lock("billing/1").orElseThrow().lock().waiting() == 1);
            AccessFiles.write(folder.resolve("access.yaml"), "allow: {other: [lock]}");
            assertThatThrownBy(() -> waiter.get(30, TimeUnit.SECONDS))
                    .cause()
                    .isInstanceOf(RejectedException.class)
                    .hasMessage("billing may not lock 'billing/1'. Add the role lock to the access file");
            held.renew();
            held.release();
        } finally {
            Files.deleteIfExists(started);
        }
        assertThat(job.status()).as(job.err()).isZero();
        assertThat(output("ops", "once ls")).contains("succeeded");
        assertThat(claviger("billing", "run", "billing/1", "--", "true").status())
                .isEqualTo(125);
    }

    @Test
    void aRefusedClientKeepsItsConnectionAndItsLocks() throws Exception {
        try (LockClient client = as("billing").connect();
                RemoteAdmin admin = as("ops").connectAdmin();
                Lease held = client.lock("billing/1").acquire()) {
            assertThatThrownBy(() -> client.lock("hr/1").tryAcquire()).isInstanceOf(RejectedException.class);
            assertThatThrownBy(() -> client.holders("hr/1")).isInstanceOf(RejectedException.class);
            client.lock("billing/2").acquire();
            client.lock("billing/3").acquire();
            assertThatThrownBy(() -> client.lock("billing/4").tryAcquire())
                    .isInstanceOf(RejectedException.class)
                    .hasMessageStartingWith("billing has reached its limit (claims: 3)");
            assertThat(claviger("billing", "run", "--skip", "billing/4", "--", "true")
                            .status())
                    .isEqualTo(125);
            held.renew();
            admin.forEachSession(session -> assertThat(session.attachment()).isEqualTo(1));
        }
    }

    @Test
    void anObserverOfAnElectionReportsItsMissingRole() throws Exception {
        CompletableFuture<Throwable> reported = new CompletableFuture<>();
        Executor executor = task -> {
            Thread thread = new Thread(task);
            thread.setUncaughtExceptionHandler((same, failure) -> reported.complete(failure));
            thread.start();
        };
        try (LockClient client =
                as("billing").toBuilder().executor(executor).build().connect()) {
            LeaderElection.of(client, "hr/1", "me").observe(leader -> {});
            assertThat(reported.get(30, TimeUnit.SECONDS)).hasMessageStartingWith("billing may not see 'hr/1'");
        }
    }

    @Test
    void theClientOfLdlmReportsRefusalsWithoutRetries() throws Exception {
        try (LdlmClient client = LdlmClient.builder(FrontAddress.text(server.grpc()))
                .password(Identities.password("billing"))
                .retries(-1)
                .connect()) {
            assertThatThrownBy(() -> client.tryLock("hr/1"))
                    .isInstanceOf(LdlmRefusedException.class)
                    .hasMessageContaining("billing may not lock 'hr/1'");
            for (int i = 1; i <= 3; i++) {
                client.lock("billing/" + i);
            }
            assertThatThrownBy(() -> client.tryLock("billing/4"))
                    .isInstanceOf(LdlmException.class)
                    .hasMessageContaining("billing has reached its limit (claims: 3)");
        }
    }

    @Test
    void onTheSocket_theServersUserSeesKeys_unlessItSendsAPassword() throws Exception {
        RemoteConfig socket = RemoteConfig.parse("claviger+unix:" + folder.resolve("socket"));
        try (LockClient client = as("billing").connect();
                Lease held = client.lock("billing/1").acquire();
                RemoteAdmin owner = socket.connectAdmin();
                RemoteAdmin billing = socket.toBuilder()
                        .password(Identities.password("billing"))
                        .build()
                        .connectAdmin()) {
            assertThat(owner.lock("billing/1")
                            .orElseThrow()
                            .lock()
                            .holders()
                            .get(0)
                            .key())
                    .contains(held.key());
            assertThat(billing.lock("billing/1")
                            .orElseThrow()
                            .lock()
                            .holders()
                            .get(0)
                            .key())
                    .isEmpty();
            assertThatThrownBy(billing::status).isInstanceOf(RejectedException.class);
        }
        assertThat(Files.getPosixFilePermissions(folder.resolve("socket")))
                .allMatch(right -> right.name().startsWith("OWNER"));
    }

    @Test
    void holders_theHistory_andTheLogNameIdentities() throws Exception {
        List<String> lines = new CopyOnWriteArrayList<>();
        AppenderBase<ILoggingEvent> collector = new AppenderBase<>() {
            @Override
            protected void append(ILoggingEvent event) {
                lines.add(event.getFormattedMessage() + " " + event.getKeyValuePairs());
            }
        };
        Logger log = (Logger) LoggerFactory.getLogger("io.claviger.server");
        Level before = log.getLevel();
        collector.start();
        log.addAppender(collector);
        log.setLevel(Level.INFO);
        try (LockClient client =
                as("billing").toBuilder().program("export.py").build().connect()) {
            client.lock("billing/1").acquire();
            assertThatThrownBy(() -> client.lock("hr/1").acquire()).isInstanceOf(RejectedException.class);
            assertThat(output("ops", "ls")).contains("billing: export.py on ");
            output("ops", "unlock --all --now billing/1");
            try (LdlmClient ldlm = LdlmClient.builder(FrontAddress.text(server.grpc()))
                    .password(Identities.password("billing"))
                    .connect()) {
                ldlm.lock("billing/2");
            }
            assertThat(output("ops", "history --json"))
                    .contains("billing may not lock", "\"billing: ")
                    .containsPattern("by ops: ");
        } finally {
            log.detachAppender(collector);
            log.setLevel(before);
        }
        assertThat(lines)
                .anyMatch(line -> line.startsWith("Session started") && line.contains("identity=\"billing\""))
                .anyMatch(line -> line.startsWith("Refused: billing may not lock 'hr/1'"))
                .anyMatch(line -> line.startsWith("Unlocked by an administrator") && line.contains("identity=\"ops\""));
    }
}
