package io.claviger.cli;

import static io.claviger.fixtures.Await.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.fixtures.Program;
import io.claviger.fixtures.RawSocket;
import io.claviger.protocol.ldlm.LockResponse;
import io.claviger.protocol.ldlm.TryLockRequest;
import io.claviger.testkit.internal.FreePorts;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests servers that keep their state on disk. They run as processes that are killed and started again. */
@Tag("full") // starts and kills servers
class DurableServerE2eTest {
    @TempDir
    private Path folder;

    private int port;

    @BeforeEach
    void choosePort() throws Exception {
        port = FreePorts.next();
    }

    private Program serve(String... args) throws Exception {
        List<String> all = new ArrayList<>(
                List.of("serve", "--data-dir", folder.resolve("data").toString()));
        all.addAll(List.of("--grpc-port=off", "--http-port=off", "--ipc-socket=off", "--text-port=" + port));
        all.addAll(List.of(args));
        return CliPrograms.start("claviger", Map.of("CLAVIGER_VOLATILE", ""), all.toArray(new String[0]));
    }

    private Program claviger(String... args) throws Exception {
        return CliPrograms.start("claviger", Map.of("CLAVIGER_URL", "claviger://127.0.0.1:" + port), args);
    }

    @ParameterizedTest
    @ValueSource(strings = {"KILL", "TERM"})
    void S12_aJobGoesOnThroughARestart_andItsLockStaysHeld(String signal) throws Exception {
        Path go = folder.resolve("go");
        try (Program first = serve().awaitOut("ready");
                Program job = claviger(
                        "run", "migrate", "--", "sh", "-c", "echo up; until [ -e " + go + " ]; do sleep 0.1; done")) {
            job.awaitOut("up");
            assertThat(claviger("kv", "put", "k", "v").await().status()).isZero();
            assertThat(first.signal(signal).status()).isEqualTo(signal.equals("TERM") ? 0 : 137);
            try (Program second = serve().awaitOut("ready")) {
                assertThat(claviger("kv", "get", "k").await().out()).isEqualTo("v");
                assertThat(claviger("run", "--no-wait", "migrate", "--", "true").await())
                        .satisfies(refused -> assertThat(refused.status()).isEqualTo(123))
                        .satisfies(refused -> assertThat(refused.err()).contains("migrate is taken: sh on "));
                Files.createFile(go);
                assertThat(job.await().status()).isZero();
                assertThat(claviger("run", "--no-wait", "migrate", "--", "true")
                                .await()
                                .status())
                        .isZero();
                assertThat(second.terminate().status()).isZero();
            }
        }
    }

    @Test
    void L3_textClientsLoseTheirLocksAtARestart() throws Exception {
        try (Program first = serve().awaitOut("ready")) {
            assertThat(RawSocket.askOnce(port, "lock,name:a,half-close:keep")).startsWith("ok");
            first.signal("KILL").await();
        }
        try (Program second = serve().awaitOut("ready")) {
            assertThat(RawSocket.askOnce(port, "lock,name:a")).startsWith("ok");
            assertThat(second.terminate().status()).isZero();
        }
    }

    @Test
    void aDirectoryThatCannotBeUsed_isOneClearLine() throws Exception {
        try (Program first = serve().awaitOut("ready")) {
            Program.Result refused = serve().await();
            assertThat(refused.status()).isEqualTo(1);
            assertThat(refused.err().lines()).singleElement().asString().contains("in use by another server (process ");
            first.terminate();
        }
        Path segment = folder.resolve("data").resolve("log").resolve("1");
        byte[] damaged = Files.readAllBytes(segment);
        damaged[530] ^= 1;
        Files.write(segment, damaged);
        Program.Result refused = serve().await();
        assertThat(refused.status()).isEqualTo(1);
        assertThat(refused.err().lines())
                .singleElement()
                .asString()
                .startsWith("claviger serve: ")
                .contains(segment.toString(), "damaged");
    }

    /** An acceptance test that the original server fails: it loses all locks at TERM. */
    @ParameterizedTest
    @ValueSource(strings = {"KILL", "TERM"})
    void S12_locksOfLdlmClientsSurviveARestartWithAStateFile(String signal) throws Exception {
        LockResponse held;
        try (Program first = ldlm("5s")) {
            try (LdlmCalls client = new LdlmCalls(port, "")) {
                held = client.tryLock("held");
                assertThat(client.tryLock(TryLockRequest.newBuilder()
                                        .setName("leased")
                                        .setLockTimeoutSeconds(60)
                                        .build())
                                .getLocked())
                        .isTrue();
                try (LdlmCalls gone = new LdlmCalls(port, "")) {
                    assertThat(gone.tryLock("gone").getLocked()).isTrue();
                }
                await().atMost(Duration.ofSeconds(5))
                        .until(() -> client.tryLock("gone").getLocked());
                first.signal(signal).await();
            }
        }
        try (Program second = ldlm("5s");
                LdlmCalls client = new LdlmCalls(port, "")) {
            assertThat(client.tryLock("leased").getLocked()).isFalse();
            assertThat(client.tryLock("held").getLocked()).isFalse();
            assertThat(client.unlock("held", held.getKey())).isTrue();
            assertThat(client.tryLock("held").getLocked()).isTrue();
            // The lock had no timeout, so the restarted server has given it the default timeout.
            await().atMost(Duration.ofSeconds(8))
                    .until(() -> client.tryLock("gone").getLocked());
            second.terminate();
        }
    }

    @Test
    void aBackupBringsBackRecords_andNoLocks() throws Exception {
        String file = folder.resolve("backup").toString();
        String data = folder.resolve("data").toString();
        try (Program first = serve().awaitOut("ready");
                Program job = claviger("run", "held", "--", "sh", "-c", "echo up; sleep 60")) {
            job.awaitOut("up");
            String version = claviger("kv", "put", "k", "v").await().out();
            assertThat(claviger("backup", file, "--data-dir", data).await().out())
                    .isEqualTo("wrote 1 record and the counters of " + data + " to " + file + "\n");
            assertThat(claviger("restore", file, "--data-dir", data).await().err())
                    .contains(data + " has data already");
            first.signal("KILL").await();
            Files.move(folder.resolve("data"), folder.resolve("old"));
            Program.Result restored =
                    claviger("restore", "--now", file, "--data-dir", data).await();
            assertThat(restored.out()).startsWith("restored 1 record of ").contains("claviger serve");
            try (Program second = serve().awaitOut("ready")) {
                assertThat(claviger("kv", "get", "k").await().out()).isEqualTo("v");
                assertThat(claviger("kv", "get", "k", "--json").await().out())
                        .contains("\"version\":" + version.replaceAll("\\D", ""));
                assertThat(claviger("run", "--no-wait", "held", "--", "true")
                                .await()
                                .status())
                        .isZero();
                second.terminate();
            }
        }
    }

    private Program ldlm(String defaultTimeout) throws Exception {
        return CliPrograms.start(
                        "ldlm-server",
                        Map.of(),
                        "--ipc_socket_file=",
                        "-l",
                        "127.0.0.1:" + port,
                        "-d",
                        defaultTimeout,
                        "--state_file",
                        folder.resolve("state").toString())
                .awaitErr("gRPC server started");
    }
}
