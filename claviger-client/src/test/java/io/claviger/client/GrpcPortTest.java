package io.claviger.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.RejectedException;
import io.claviger.ServerAddress;
import io.claviger.kv.Entry;
import io.claviger.kv.Value;
import io.claviger.ldlm.LdlmClient;
import io.claviger.ldlm.LdlmLock;
import io.claviger.ldlm.LdlmTls;
import io.claviger.server.ClavigerServer;
import io.claviger.server.ServerConfig;
import io.claviger.server.ServerStartException;
import io.claviger.server.security.Security;
import io.claviger.wire.NativeProtocol;
import java.io.IOException;
import java.net.Socket;
import java.net.SocketException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the native protocol on the gRPC port. */
@Timeout(60)
class GrpcPortTest {
    private static final String PASSWORD = "open sesame";
    private static final int PATIENCE_MILLIS = 30_000;
    private static final byte[] WRONG_VERSION = {(byte) NativeProtocol.FIRST_BYTE, 99, 0, 0, 0, 0};

    @TempDir
    Path folder;

    private static ClavigerServer start(ServerConfig.Builder config) throws ServerStartException {
        return ClavigerServer.start(
                config.textPort(ServerConfig.OFF).grpcPort(0).build());
    }

    private static int port(ClavigerServer server) {
        return server.fronts().get(0).address().getPort();
    }

    private static RemoteConfig.Builder client(ClavigerServer server) {
        return RemoteConfig.builder()
                .servers(List.of(new ServerAddress("localhost", port(server))))
                .connectTimeout(Duration.ofMillis(PATIENCE_MILLIS));
    }

    private static Socket socket(ClavigerServer server) throws IOException {
        Socket socket = new Socket("localhost", port(server));
        socket.setSoTimeout(PATIENCE_MILLIS);
        return socket;
    }

    /** Sends bytes and ends the output. Returns the answer; empty if the server resets the connection. */
    private static String answer(Socket socket, byte[] request) throws IOException {
        try {
            socket.getOutputStream().write(request);
            socket.shutdownOutput();
            return new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        } catch (SocketException reset) {
            return "";
        }
    }

    private static void assertTheyShareLocks(LockClient own, LdlmClient ldlm) throws InterruptedException {
        try (Lease lease = own.lock("x").acquire()) {
            assertThat(ldlm.tryLock(lease.name()).isLocked()).isFalse();
        }
        LdlmLock lock = ldlm.lock("x");
        assertThat(own.lock("x").tryAcquire()).isEmpty();
        lock.unlock();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void nativeClientsAndThoseOfLdlmShareThePort(int eventLoops) throws Exception {
        try (ClavigerServer server = start(ServerConfig.builder().eventLoops(eventLoops));
                LockClient own = client(server).build().connect();
                LdlmClient ldlm = LdlmClient.connect("localhost:" + port(server))) {
            assertTheyShareLocks(own, ldlm);
            Value large = Value.bytes(new byte[300_000]);
            own.keyValues().put("large", large);
            assertThat(own.keyValues().get("large").map(Entry::value)).contains(large);
        }
    }

    @Test
    void thePasswordIsChecked() throws Exception {
        Security security = Security.builder().password(PASSWORD).build();
        try (ClavigerServer server = start(ServerConfig.builder().security(security));
                LockClient right = client(server).password(PASSWORD).build().connect()) {
            assertThat(right.lock("x").tryAcquire()).isPresent();
            assertThatThrownBy(client(server).build()::connect)
                    .isInstanceOf(RejectedException.class)
                    .hasMessageContaining("a password is required");
            assertThatThrownBy(client(server).password("sesame").build()::connect)
                    .isInstanceOf(RejectedException.class)
                    .hasMessageContaining("wrong password");
        }
    }

    @Test
    void bothProtocolsWorkWithTlsAndAPassword() throws Exception {
        TestCertificates certificates = new TestCertificates(folder);
        Security security = certificates.server().password(PASSWORD).build();
        try (ClavigerServer server = start(ServerConfig.builder().security(security));
                LockClient own = client(server)
                        .tls(certificates.trusting())
                        .password(PASSWORD)
                        .build()
                        .connect();
                LdlmClient ldlm = LdlmClient.builder("localhost:" + port(server))
                        .tls(LdlmTls.SYSTEM.withCa(certificates.file("ca.pem")))
                        .password(PASSWORD)
                        .connect();
                Socket plain = socket(server)) {
            assertTheyShareLocks(own, ldlm);
            assertThat(answer(plain, WRONG_VERSION))
                    .as("the answer without TLS")
                    .isEmpty();
        }
    }

    @Test
    void theCertificateOfAClientIsChecked() throws Exception {
        TestCertificates certificates = new TestCertificates(folder);
        Security security =
                certificates.server().clientCa(certificates.file("ca.pem")).build();
        try (ClavigerServer server = start(ServerConfig.builder().security(security));
                LockClient proven =
                        client(server).tls(certificates.proven()).build().connect()) {
            assertThat(proven.lock("x").tryAcquire()).isPresent();
            assertThatThrownBy(client(server).tls(certificates.trusting()).build()::connect)
                    .isInstanceOf(RejectedException.class)
                    .hasMessageContaining("client certificate");
        }
    }

    @Test
    void aNativeConnectionCountsForTheLimit() throws Exception {
        try (ClavigerServer server = start(ServerConfig.builder().maxConnections(1));
                LockClient first = client(server).build().connect();
                Socket second = socket(server)) {
            assertThat(answer(second, WRONG_VERSION)).isEqualTo("err,too many connections\n");
            assertThat(first.lock("x").tryAcquire()).isPresent();
        }
    }

    @Test
    void aClientThatEndsItsOutputGetsTheAnswer() throws Exception {
        try (ClavigerServer server = start(ServerConfig.builder());
                Socket socket = socket(server)) {
            assertThat(answer(socket, WRONG_VERSION)).contains("of the protocol, not 99");
        }
    }
}
