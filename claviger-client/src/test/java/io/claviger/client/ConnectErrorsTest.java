package io.claviger.client;

import static io.claviger.client.ClientConfigs.localhost;
import static io.claviger.client.ClientConfigs.serverTls;
import static io.claviger.client.ClientConfigs.trusting;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.assertj.core.api.Assumptions.assumeThat;

import io.claviger.LockClient;
import io.claviger.RejectedException;
import io.claviger.ServerAddress;
import io.claviger.UnavailableException;
import io.claviger.client.RemoteConfig.TlsFiles;
import io.claviger.engine.ByteWriter;
import io.claviger.engine.OwnerKey;
import io.claviger.fixtures.pki.TestPki;
import io.claviger.fixtures.server.TestServer;
import io.claviger.internal.failure.ConnectFailure;
import io.claviger.server.security.Security;
import io.claviger.testkit.internal.FreePorts;
import io.claviger.wire.NativeProtocol;
import io.claviger.wire.Response;
import io.claviger.wire.ServerFrame;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the errors of clients that cannot connect. They must report the address and the problem in one line. {@link
 * LostContactTest} checks the time of the report, with a virtual clock.
 */
@Timeout(120)
class ConnectErrorsTest {
    /** Longer than a test may take, because a refusal must not wait for the timeout. */
    private static final Duration TIMEOUT = Duration.ofHours(1);

    /** The connect timeout for problems that the client retries. */
    private static final Duration RETRYING = Duration.ofSeconds(2);

    /** The connect timeout for servers that never answer. */
    private static final Duration SHORT = Duration.ofMillis(500);

    private static final int MOST_WAITING = 20;

    @TempDir
    Path folder;

    /** Returns the error of a client that tries to connect to a port. */
    private static Throwable trouble(RemoteConfig.Builder config, int port) {
        return trouble(config, port, TIMEOUT);
    }

    private static Throwable trouble(RemoteConfig.Builder config, int port, Duration timeout) {
        Throwable told = catchThrowable(() -> config.servers(List.of(new ServerAddress("localhost", port)))
                .connectTimeout(timeout)
                .build()
                .connect()
                .close());
        assertThat(told).isNotNull();
        assertThat(told.getMessage()).isNotBlank().doesNotContain("\n").doesNotContain("Exception");
        return told;
    }

    @Test
    void aMissingSocketIsNamed() {
        Path socket = folder.resolve("none");
        assertThat(catchThrowable(() -> LockClient.connect("claviger+unix:" + socket + "?connect-timeout=2s")))
                .isInstanceOf(UnavailableException.class)
                .hasMessageContaining(socket + " does not exist")
                .extracting(ConnectFailure::of)
                .isEqualTo(ConnectFailure.OTHER);
    }

    /** Opens a port that answers each connection with the given text, or repeats the received bytes if there is none. */
    private static ServerSocket answering(Optional<String> text) throws IOException {
        ServerSocket listener = new ServerSocket(0, 10, InetAddress.getLoopbackAddress());
        Thread thread = new Thread(
                () -> {
                    while (!listener.isClosed()) {
                        answerOne(listener, text);
                    }
                },
                "answering");
        thread.setDaemon(true);
        thread.start();
        return listener;
    }

    private static void answerOne(ServerSocket listener, Optional<String> text) {
        try (Socket socket = listener.accept();
                InputStream in = socket.getInputStream();
                OutputStream out = socket.getOutputStream()) {
            if (text.isPresent()) {
                in.skipNBytes(1);
                in.skipNBytes(in.available());
                out.write(text.get().getBytes(StandardCharsets.US_ASCII));
            } else {
                in.transferTo(out);
            }
        } catch (IOException ended) {
            // The client has disconnected, or the test has ended.
            return;
        }
    }

    @Test
    void aServerThatIsTooOldIsRefused() throws IOException {
        ByteWriter frame = new ByteWriter();
        int begin = ServerFrame.begin(0, frame);
        ServerFrame.write(new Response.Opened(NativeProtocol.OLDEST_SERVER_LEVEL - 1, 1, new OwnerKey(1, 2)), frame);
        ServerFrame.end(begin, frame);
        try (ServerSocket old = answering(Optional.of(new String(frame.toByteArray(), StandardCharsets.US_ASCII)))) {
            assertThat(trouble(RemoteConfig.builder(), old.getLocalPort()))
                    .isInstanceOf(RejectedException.class)
                    .hasMessageContainingAll("0.8.0 or newer", "Upgrade the server first");
        }
    }

    @Test
    void unknownHost() {
        Throwable told =
                catchThrowable(() -> RemoteConfig.parse("claviger://no-such-host.invalid:7654?connect-timeout=2s")
                        .connect());
        assertThat(told)
                .isInstanceOf(UnavailableException.class)
                .hasMessageContaining("no-such-host.invalid:7654")
                .hasMessageContaining("unknown host")
                .extracting(ConnectFailure::of)
                .isEqualTo(ConnectFailure.UNKNOWN_HOST);
    }

    @Test
    void closedPort() throws IOException {
        int port = FreePorts.next();
        assertThat(trouble(RemoteConfig.builder(), port, RETRYING))
                .isInstanceOf(UnavailableException.class)
                .hasMessageContaining("localhost:" + port)
                .hasMessageContaining("refuses connections")
                .extracting(ConnectFailure::of)
                .isEqualTo(ConnectFailure.CONNECTION_REFUSED);
    }

    @Test
    void aServerThatSaysNothing() throws IOException {
        try (ServerSocket silent = new ServerSocket(0)) {
            assertThat(trouble(RemoteConfig.builder(), silent.getLocalPort(), SHORT))
                    .isInstanceOf(UnavailableException.class)
                    .hasMessageContaining("localhost:" + silent.getLocalPort())
                    .hasMessageContaining("does not answer");
        }
    }

    @Test
    @Tag("full") // waits for connect timeouts
    void anAddressThatSwallowsPackets() throws IOException {
        List<Socket> waiting = new ArrayList<>();
        try (ServerSocket full = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            boolean accepts = true;
            while (accepts && waiting.size() < MOST_WAITING) {
                // The system accepts only as many connections as fit into the port's queue.
                Socket socket = new Socket();
                waiting.add(socket);
                accepts = connects(socket, full.getLocalPort());
            }
            assumeThat(accepts)
                    .as("this system accepts more connections than it should")
                    .isFalse();
            assertThat(trouble(RemoteConfig.builder(), full.getLocalPort(), SHORT))
                    .isInstanceOf(UnavailableException.class)
                    .hasMessageContaining("does not answer");
        } finally {
            for (Socket socket : waiting) {
                socket.close();
            }
        }
    }

    private static boolean connects(Socket socket, int port) throws IOException {
        try {
            socket.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), port), 100);
            return true;
        } catch (SocketTimeoutException swallowed) {
            return false;
        }
    }

    @Test
    void anEcho() throws IOException {
        try (ServerSocket echo = answering(Optional.empty())) {
            assertThat(trouble(RemoteConfig.builder(), echo.getLocalPort()))
                    .isInstanceOf(RejectedException.class)
                    .hasMessageContaining("localhost:" + echo.getLocalPort())
                    .hasMessageContaining("does not speak Claviger's protocol");
        }
    }

    @Test
    void anAdministratorPassesOverAStrangerAmongSeveralServers() throws IOException {
        try (ServerSocket echo = answering(Optional.empty());
                TestServer server = TestServer.start()) {
            ServerAddress stranger = new ServerAddress("localhost", echo.getLocalPort());
            RemoteConfig.Builder config = RemoteConfig.builder().connectTimeout(TIMEOUT);
            try (RemoteAdmin admin = config.servers(List.of(stranger, localhost(server.text())))
                    .build()
                    .connectAdmin()) {
                assertThat(admin.status().version()).isNotBlank();
            }
            assertThat(catchThrowable(
                            config.servers(List.of(stranger, stranger)).build()::connectAdmin))
                    .isInstanceOf(RejectedException.class)
                    .hasMessageContaining("does not speak Claviger's protocol");
        }
    }

    @Test
    void aWebServer() throws IOException {
        String response = "HTTP/1.1 400 Bad Request\r\nContent-Length: 0\r\nConnection: close\r\n\r\n";
        try (ServerSocket web = answering(Optional.of(response))) {
            assertThat(trouble(RemoteConfig.builder(), web.getLocalPort()))
                    .isInstanceOf(RejectedException.class)
                    .hasMessageContaining("does not speak Claviger's protocol");
        }
    }

    @Test
    void aPortOnlyForLdlmsClients() throws Exception {
        try (TestServer server = TestServer.builder()
                .withoutText()
                .grpc()
                .config(config -> config.nativeProtocol(false))
                .start()) {
            int port = server.grpc().getPort();
            assertThat(trouble(RemoteConfig.builder(), port))
                    .isInstanceOf(RejectedException.class)
                    .hasMessageContaining("localhost:" + port + " is a port for LDLM's clients");
        }
    }

    @Test
    void tlsToPlain() {
        TestPki pki = new TestPki(folder);
        try (TestServer server = TestServer.start()) {
            assertThat(trouble(
                            RemoteConfig.builder().tls(trusting(pki)),
                            server.text().getPort()))
                    .isInstanceOf(RejectedException.class)
                    .hasMessageContaining("does not speak TLS")
                    .extracting(ConnectFailure::of)
                    .isEqualTo(ConnectFailure.OTHER);
        }
    }

    @Test
    void plainToTls() {
        TestPki pki = new TestPki(folder);
        try (TestServer server = secured(serverTls(pki).build())) {
            assertThat(trouble(RemoteConfig.builder(), server.text().getPort(), RETRYING))
                    .hasMessageContaining("localhost:" + server.text().getPort())
                    .hasMessageContaining("TLS");
        }
    }

    @Test
    void nobodyVouchesForTheServer() {
        TestPki pki = new TestPki(folder);
        TlsFiles ofThisJava = new TlsFiles(Optional.empty(), Optional.empty(), Optional.empty());
        try (TestServer server = secured(serverTls(pki).build())) {
            assertThat(trouble(
                            RemoteConfig.builder().tls(ofThisJava),
                            server.text().getPort()))
                    .isInstanceOf(RejectedException.class)
                    .hasMessageContaining("not trusted. Pass its CA with --tls-ca FILE")
                    .extracting(ConnectFailure::of)
                    .isEqualTo(ConnectFailure.UNTRUSTED_CERTIFICATE);
        }
    }

    @Test
    void noCertificateWhereOneIsAskedFor() {
        TestPki pki = new TestPki(folder);
        Security mutual = serverTls(pki).clientCa(pki.authority()).build();
        try (TestServer server = secured(mutual)) {
            assertThat(trouble(
                            RemoteConfig.builder().tls(trusting(pki)),
                            server.text().getPort()))
                    .isInstanceOf(RejectedException.class)
                    .hasMessageContaining("certificate");
        }
    }

    @Test
    void wrongOrNoPassword() {
        Security security = Security.builder().password("right").build();
        try (TestServer server = secured(security)) {
            int port = server.text().getPort();
            assertThat(trouble(RemoteConfig.builder().password("wrong"), port))
                    .isInstanceOf(RejectedException.class)
                    .hasMessageContaining("wrong password")
                    .extracting(ConnectFailure::of)
                    .isEqualTo(ConnectFailure.PASSWORD);
            assertThat(trouble(RemoteConfig.builder(), port))
                    .isInstanceOf(RejectedException.class)
                    .hasMessageContaining("password is required")
                    .extracting(ConnectFailure::of)
                    .isEqualTo(ConnectFailure.PASSWORD);
        }
    }

    @Test
    void anAdministratorLearnsTheReasonToo() {
        RemoteConfig.Builder config = RemoteConfig.builder().connectTimeout(TIMEOUT);
        try (TestServer server = secured(Security.builder().password("right").build())) {
            config.servers(List.of(localhost(server.text())));
            assertThat(catchThrowable(config.build()::connectAdmin))
                    .isExactlyInstanceOf(RejectedException.class)
                    .hasNoCause()
                    .extracting(ConnectFailure::of)
                    .isEqualTo(ConnectFailure.PASSWORD);
        }
    }

    private static TestServer secured(Security security) {
        return TestServer.builder().security(security).start();
    }

    @Test
    void filesThatAreNone() {
        TlsFiles missing = new TlsFiles(Optional.of(folder.resolve("none.pem")), Optional.empty(), Optional.empty());
        assertThat(trouble(RemoteConfig.builder().tls(missing), 1))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("none.pem");
    }
}
