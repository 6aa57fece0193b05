package io.claviger.cli;

import static io.claviger.fixtures.Await.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.claviger.fixtures.Program;
import io.claviger.fixtures.pki.TestPki;
import io.claviger.protocol.ldlm.LockResponse;
import io.claviger.protocol.ldlm.TryLockRequest;
import io.claviger.testkit.UnknownHost;
import io.grpc.StatusRuntimeException;
import io.netty.pkitesting.X509Bundle;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests {@code ldlm-server} and {@code ldlm-lock} as processes. */
@Tag("full")
class LdlmServerE2eTest {
    private static final String LISTENING = "gRPC server started. Listening on 127.0.0.1:";
    private static final String PROGRAM = "ldlm-server: ";
    private static final String LINE =
            "\\{\"time\":\"[0-9T:.+Z-]+\",\"level\":\"(DEBUG|INFO|WARN|ERROR)\",\"msg\":\".*\"?\\}";

    @TempDir
    private Path folder;

    private Path socket = Path.of("");

    @BeforeEach
    void nameSocket() {
        socket = folder.resolve("ldlm-ipc.sock");
    }

    private Program start(Map<String, String> environment, String... args) throws Exception {
        List<String> all = new ArrayList<>(List.of("--ipc_socket_file", socket.toString(), "-l", "127.0.0.1:0"));
        all.addAll(List.of(args));
        return CliPrograms.start("ldlm-server", environment, all.toArray(new String[0]));
    }

    private Program serve(String... args) throws Exception {
        return start(Map.of(), args).awaitErr(LISTENING);
    }

    private static int port(Program server) {
        return server.port("Listening on 127\\.0\\.0\\.1:(\\d+)");
    }

    private Program.Result lock(String... args) throws Exception {
        return CliPrograms.start("ldlm-lock", Map.of("LDLM_IPC_SOCKET_FILE", socket.toString()), args)
                .await();
    }

    private String file(String name, String content) throws Exception {
        return Files.writeString(folder.resolve(name), content).toString();
    }

    private static void assertLog(String err) {
        assertThat(err.lines()).isNotEmpty().allMatch(line -> line.matches(LINE));
    }

    @Test
    void servesGrpcAndTheSocket_andEndsInOrder() throws Exception {
        try (Program server = serve();
                LdlmCalls client = new LdlmCalls(port(server), "")) {
            assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(socket)))
                    .isEqualTo("rw-------");
            LockResponse locked = client.tryLock("My lock");
            assertThat(lock("list"))
                    .isEqualTo(new Program.Result(0, "{Name: My lock, Key: " + locked.getKey() + ", Size: 1}\n", ""));
            assertThat(lock("unlock", "My lock")).isEqualTo(new Program.Result(0, "Unlocked: true\n", ""));
            assertThat(client.tryLock("My lock").getLocked()).isTrue();
            Program.Result result = server.signal("TERM").await();
            assertThat(result.status()).isZero();
            assertThat(result.out()).isEmpty();
            assertLog(result.err());
            assertThat(result.err())
                    .contains(
                            "\"level\":\"INFO\",\"msg\":\"IPC server started\",\"socket\":\"" + socket + "\"}",
                            "\"level\":\"WARN\",\"msg\":\"" + LISTENING,
                            "\"msg\":\"Session started\",\"session_id\":\"",
                            "\"remote_address\":\"127.0.0.1:",
                            "\"msg\":\"Unlocked by an administrator\",\"lock\":\"My lock\",\"holders\":1}",
                            "\"level\":\"WARN\",\"msg\":\"Shutting down...\"}")
                    .doesNotContain(locked.getKey(), "Lock request", "beyond loopback");
        }
        assertThat(socket).doesNotExist();
    }

    @Test
    void logsRequestsAndExpiriesAndCleanUps_butNoKeys() throws Exception {
        try (Program server = serve("--log_level=debug")) {
            LockResponse locked;
            try (LdlmCalls client = new LdlmCalls(port(server), "")) {
                locked = client.tryLock("kept");
                client.tryLock(TryLockRequest.newBuilder()
                        .setName("short\n\"lock\"")
                        .setLockTimeoutSeconds(1)
                        .build());
                server.awaitErr("\"msg\":\"Lock timer timeout\"");
            }
            server.awaitErr("\"msg\":\"Client session cleanup\"");
            Program.Result result = server.signal("INT").await();
            assertThat(result.status()).isZero();
            assertLog(result.err());
            assertThat(result.err())
                    .contains(
                            "\"msg\":\"TryLock request\"",
                            "\"lock\":\"kept\",\"locked\":true,\"error\":null}",
                            "\"lock\":\"short\\n\\\"lock\\\"\"",
                            "\"msg\":\"Session ended\"",
                            "\"num_locks\":1}")
                    .doesNotContain(locked.getKey());
        }
    }

    @Test
    void logLevelError_isQuiet() throws Exception {
        try (Program server = start(Map.of("LDLM_LOG_LEVEL", "ERROR"))) {
            await("it has a socket").until(() -> Files.exists(socket));
            assertThat(server.signal("TERM").await()).isEqualTo(new Program.Result(0, "", ""));
        }
    }

    @Test
    void termDuringTheStart_leavesNoSocket() throws Exception {
        try (Program server = start(Map.of())) {
            await("it has a socket").until(() -> Files.exists(socket));
            assertThat(server.terminate().status()).isZero();
            assertThat(socket).doesNotExist();
        }
    }

    @Test
    void noClearOnDisconnect_keepsLocks() throws Exception {
        try (Program server = serve("-n")) {
            try (LdlmCalls client = new LdlmCalls(port(server), "")) {
                assertThat(client.tryLock("kept").getLocked()).isTrue();
            }
            server.awaitErr("Session ended");
            assertThat(lock("list").out()).startsWith("{Name: kept, ");
            assertThat(lock("unlock", "kept").status()).isZero();
        }
    }

    @Test
    void aSecondServerOnTheSameSocket_doesNotStart() throws Exception {
        try (Program first = serve()) {
            Program.Result second = start(Map.of()).await();
            assertThat(second)
                    .isEqualTo(new Program.Result(
                            1, "", PROGRAM + "the socket " + socket + " is in use: a server answers on it\n"));
            assertThat(lock("list").status()).isZero();
            assertThat(first.signal("TERM").status()).isZero();
        }
    }

    @Test
    void aStaleSocket_afterAKill_isNoObstacle() throws Exception {
        try (Program first = serve()) {
            first.signal("KILL").await();
        }
        assertThat(socket).exists();
        assertThat(lock("list").err())
                .startsWith("IPC error: dial unix " + socket
                        + ": connect: connection refused. Is the ldlm server running?");
        try (Program second = serve()) {
            assertThat(lock("list").out()).isEqualTo("No locks found\n");
            assertThat(second.signal("TERM").status()).isZero();
        }
    }

    @Test
    void theUsualSocket_isInTmpdir_andAnEmptyOneIsNone() throws Exception {
        Map<String, String> environment = Map.of("TMPDIR", folder.toString(), "LDLM_IPC_SOCKET_FILE", "");
        try (Program server = CliPrograms.start("ldlm-server", environment, "-l", "127.0.0.1:0")
                .awaitErr(LISTENING)) {
            assertThat(socket).exists();
            assertThat(server.signal("TERM").status()).isZero();
        }
        try (Program server = CliPrograms.start("ldlm-server", environment, "-l=127.0.0.1:0", "--ipc_socket_file", "")
                .awaitErr(LISTENING)) {
            assertThat(socket).doesNotExist();
            assertThat(server.signal("TERM").await().err())
                    .contains("IPC server disabled because of empty socket file path");
        }
    }

    @Test
    void addressInUse_isOneLine_andNothingIsLeft() throws Exception {
        try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            String address = "127.0.0.1:" + taken.getLocalPort();
            Program.Result result = start(Map.of(), "-v", "warn", "-l", address).await();
            assertThat(result)
                    .isEqualTo(new Program.Result(
                            1,
                            "",
                            PROGRAM + "cannot open the gRPC listener on " + address + ": address already in use\n"));
        }
        assertThat(socket).doesNotExist();
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "-l x:y | --listen_address: 'x:y' is not an address such as localhost:3144 or :3144",
                "-l :70000 | --listen_address: ':70000' is not an address such as localhost:3144 or :3144",
                "-r localhost | --rest_listen_address: 'localhost' is not an address such as localhost:3144 or :3144",
                "-v error -l " + UnknownHost.NAME + ":1 | cannot open the gRPC listener on " + UnknownHost.NAME
                        + ":1: unknown host",
                "--tls_key k | --tls_cert and --tls_key need each other",
                "--tls_cert c | --tls_cert and --tls_key need each other",
                "--tls_cert /no/c --tls_key /no/k | TLS certificate file /no/c: no such file",
                "--client_cert_verify | --client_cert_verify and --client_ca need --tls_cert and --tls_key",
                "--client_ca ca | --client_cert_verify and --client_ca need --tls_cert and --tls_key",
                "--password_file /no/p | password file /***: no such file. The name is hidden, because it may be the password itself",
                "--ipc_socket_file /no/s | the socket /no/s cannot be created: there is no such directory"
            })
    void cannotStart_isOneLine(String args, String message) throws Exception {
        assertThat(start(Map.of(), args.split(" ")).await())
                .isEqualTo(new Program.Result(1, "", PROGRAM + message + "\n"));
    }

    @Test
    void clientAuthorities_thatCannotBeUsed() throws Exception {
        X509Bundle identity = TestPki.selfSigned("localhost", settings -> settings);
        String certificate = file("c.pem", identity.getCertificatePEM());
        String key = file("k.pem", identity.getPrivateKeyPEM());
        String noPem = file("PEM", "nothing");
        Program.Result unreadable = start(
                        Map.of(),
                        "--tls_cert",
                        certificate,
                        "--tls_key",
                        key,
                        "--client_ca",
                        folder + "/PEM/certificate")
                .await();
        assertThat(unreadable.err()).startsWith(PROGRAM + "client CA ").hasLineCount(1);
        Program.Result empty = start(Map.of(), "--tls_cert", certificate, "--tls_key", key, "--client_ca", noPem)
                .await();
        assertThat(empty.err()).startsWith(PROGRAM + "client CA ").hasLineCount(1);
        assertThat(List.of(unreadable.status(), empty.status())).containsOnly(1);
        try (Program server = serve("--tls_cert", certificate, "--tls_key", key, "--client_cert_verify")) {
            assertThat(server.signal("TERM").await().err()).contains("\"msg\":\"Loaded gRPC TLS configuration\"");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"--password=open-sesame", "--password_file=FILE"})
    void password_isAskedFor_andNeverShown(String option) throws Exception {
        String secret = "open-sesame";
        String argument = option.replace("FILE", file("p", secret + "\n"));
        try (Program server = serve("-v=debug", argument)) {
            try (LdlmCalls right = new LdlmCalls(port(server), secret);
                    LdlmCalls wrong = new LdlmCalls(port(server), "guess")) {
                assertThat(right.tryLock("a").getLocked()).isTrue();
                assertThatThrownBy(() -> wrong.tryLock("b"))
                        .isInstanceOf(StatusRuntimeException.class)
                        .hasMessage("UNAUTHENTICATED: invalid credentials");
            }
            assertThat(server.signal("TERM").await().err())
                    .contains("Loaded gRPC authentication configuration")
                    .doesNotContain(secret, "guess");
        }
    }

    @Test
    void passwordThatCannotBe_isNotShownEither() throws Exception {
        String bad = "open\tsesame";
        Program.Result result = start(Map.of("LDLM_PASSWORD", bad)).await();
        assertThat(result.status()).isEqualTo(1);
        assertThat(result.err())
                .startsWith(PROGRAM + "--password: the password has ")
                .doesNotContain("sesame")
                .hasLineCount(1);
        Program.Result both =
                start(Map.of(), "--password", "sesame", "--password_file", "f").await();
        assertThat(both.status()).isEqualTo(2);
        assertThat(both.err()).isEqualTo(PROGRAM + "--password and --password_file exclude each other\n");
    }

    @Test
    void beyondLoopback_startsAsContainerImagesDo_andWarns() throws Exception {
        try (Program server = start(Map.of("LDLM_LISTEN_ADDRESS", "127.0.0.1:1"), "-l", "0.0.0.0:0")
                .awaitErr("gRPC server started. Listening on 0.0.0.0:")
                .awaitErr("Listening beyond loopback")) {
            assertThat(server.signal("TERM").await().err())
                    .contains(
                            "\"level\":\"WARN\",\"msg\":\"Listening beyond loopback without encryption and authentication");
        }
    }
}
