package io.claviger.client;

import static io.claviger.client.ClientConfigs.serverTls;
import static io.claviger.client.ClientConfigs.trusting;
import static io.claviger.client.ClientConfigs.withCertificate;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.RejectedException;
import io.claviger.ServerAddress;
import io.claviger.fixtures.RawSocket;
import io.claviger.fixtures.pki.TestPki;
import io.claviger.fixtures.server.TestServer;
import io.claviger.kv.Entry;
import io.claviger.kv.Value;
import io.claviger.ldlm.LdlmClient;
import io.claviger.ldlm.LdlmLock;
import io.claviger.ldlm.LdlmTls;
import io.claviger.server.security.Security;
import io.claviger.wire.NativeProtocol;
import java.io.UncheckedIOException;
import java.net.SocketException;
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

    private static TestServer.Builder onlyGrpc() {
        return TestServer.builder().withoutText().grpc();
    }

    private static int port(TestServer server) {
        return server.grpc().getPort();
    }

    private static RemoteConfig.Builder client(TestServer server) {
        return RemoteConfig.builder()
                .servers(List.of(new ServerAddress("localhost", port(server))))
                .connectTimeout(Duration.ofMillis(PATIENCE_MILLIS));
    }

    /** Sends bytes and ends the output. Returns the answer; empty if the server resets the connection. */
    private static String answer(RawSocket socket, byte[] request) {
        try {
            return socket.send(request).halfClose().rest();
        } catch (UncheckedIOException failed) {
            if (failed.getCause() instanceof SocketException) {
                return "";
            }
            throw failed;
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
        try (TestServer server = onlyGrpc()
                        .config(config -> config.eventLoops(eventLoops))
                        .start();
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
        try (TestServer server = onlyGrpc().security(security).start();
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
        TestPki pki = new TestPki(folder);
        Security security = serverTls(pki).password(PASSWORD).build();
        try (TestServer server = onlyGrpc().security(security).start();
                LockClient own = client(server)
                        .tls(trusting(pki))
                        .password(PASSWORD)
                        .build()
                        .connect();
                LdlmClient ldlm = LdlmClient.builder("localhost:" + port(server))
                        .tls(LdlmTls.SYSTEM.withCa(pki.authority()))
                        .password(PASSWORD)
                        .connect();
                RawSocket plain = new RawSocket(server.grpc())) {
            assertTheyShareLocks(own, ldlm);
            assertThat(answer(plain, WRONG_VERSION))
                    .as("the answer without TLS")
                    .isEmpty();
        }
    }

    @Test
    void theCertificateOfAClientIsChecked() throws Exception {
        TestPki pki = new TestPki(folder);
        Security security = serverTls(pki).clientCa(pki.authority()).build();
        try (TestServer server = onlyGrpc().security(security).start();
                LockClient proven =
                        client(server).tls(withCertificate(pki)).build().connect()) {
            assertThat(proven.lock("x").tryAcquire()).isPresent();
            assertThatThrownBy(client(server).tls(trusting(pki)).build()::connect)
                    .isInstanceOf(RejectedException.class)
                    .hasMessageContaining("client certificate");
        }
    }

    @Test
    void aNativeConnectionCountsForTheLimit() throws Exception {
        try (TestServer server = onlyGrpc().maxConnections(1).start();
                LockClient first = client(server).build().connect();
                RawSocket second = new RawSocket(server.grpc())) {
            assertThat(answer(second, WRONG_VERSION)).isEqualTo("err,too many connections\n");
            assertThat(first.lock("x").tryAcquire()).isPresent();
        }
    }

    @Test
    void aClientThatEndsItsOutputGetsTheAnswer() throws Exception {
        try (TestServer server = onlyGrpc().start();
                RawSocket socket = new RawSocket(server.grpc())) {
            assertThat(answer(socket, WRONG_VERSION)).contains("of the protocol, not 99");
        }
    }
}
