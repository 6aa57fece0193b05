package io.claviger.server.text;

import static io.claviger.fixtures.Await.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.claviger.fixtures.RawSocket;
import io.claviger.fixtures.pki.TestPki;
import io.claviger.fixtures.server.TestServer;
import io.claviger.server.security.Security;
import io.netty.pkitesting.X509Bundle;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import javax.net.ssl.SSLSession;
import javax.net.ssl.SSLSocket;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests TLS on the text front with the JDK's own client. */
class TlsFrontE2eTest {
    @TempDir
    private Path folder;

    @SuppressWarnings("NullAway.Init") // Set before each test.
    private TestPki pki;

    @SuppressWarnings("NullAway.Init") // Set before each test.
    private TestServer server;

    @BeforeEach
    void start() {
        pki = new TestPki(folder);
        pki.serve(pki.issue("first"));
        server = start(Security.builder().tls(pki.certificate(), pki.key()));
    }

    @AfterEach
    void stop() {
        server.close();
    }

    private static TestServer start(Security.Builder security) {
        return TestServer.builder().security(security.build()).start();
    }

    private RawSocket connect(TestServer to, @Nullable X509Bundle identity) throws IOException {
        return new RawSocket(pki.connect(identity, to.text().getPort()));
    }

    private static SSLSession tlsSession(RawSocket client) {
        return ((SSLSocket) client.socket()).getSession();
    }

    private static String servedName(RawSocket socket) throws IOException {
        X509Certificate certificate = (X509Certificate) tlsSession(socket).getPeerCertificates()[0];
        return certificate.getSubjectX500Principal().getName();
    }

    @Test
    void theProtocolIsTheSame() throws Exception {
        try (RawSocket holder = connect(server, null);
                RawSocket other = connect(server, null);
                RawSocket pipeline = connect(server, null)) {
            assertThat(tlsSession(holder).getProtocol()).isEqualTo("TLSv1.3");
            assertThat(holder.ask("lock,name:a")).isEqualTo("ok");
            other.send("lock,name:a\n");
            assertThat(other.rest()).isEqualTo("not-granted\n");
            assertThat(holder.ask(".keepalive")).isEqualTo("alive");
            holder.send("release\n");
            assertThat(holder.rest()).isEqualTo("released\n");
            StringBuilder requests = new StringBuilder(".session\n");
            for (int i = 0; i < 5_000; i++) {
                requests.append("lock,name:n")
                        .append(i)
                        .append(",id:")
                        .append(i)
                        .append('\n');
            }
            pipeline.send(requests.toString());
            assertThat(pipeline.line()).isEqualTo("session");
            for (int i = 0; i < 5_000; i++) {
                assertThat(pipeline.line()).startsWith("ok,id:" + i + ",");
            }
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"TLSv1.3", "TLSv1.2"})
    void aHolderThatLeavesFreesItsLock(String protocol) throws Exception {
        for (int i = 0; i < 3; i++) {
            try (RawSocket holder = connectWith(protocol)) {
                assertThat(tlsSession(holder).getProtocol()).isEqualTo(protocol);
                assertThat(holder.ask("lock,name:a")).isEqualTo("ok");
            }
            try (RawSocket waiter = connectWith(protocol)) {
                assertThat(waiter.ask("lock,name:a,wait:10")).isEqualTo("ok");
                // Close only the TLS stream, and not the TCP connection.
                waiter.halfClose();
                assertThat(waiter.rest()).isEmpty();
            }
            try (RawSocket next = connectWith(protocol)) {
                assertThat(next.ask("lock,name:a,wait:10")).isEqualTo("ok");
            }
            try (RawSocket last = connectWith(protocol)) {
                assertThat(last.ask("lock,name:a,wait:10")).isEqualTo("ok");
                assertThat(last.ask("release")).isEqualTo("released");
            }
        }
    }

    private RawSocket connectWith(String protocol) throws IOException {
        int port = server.text().getPort();
        Socket plain = new RawSocket(port).socket();
        SSLSocket socket = (SSLSocket) pki.client(null).getSocketFactory().createSocket(plain, "localhost", port, true);
        socket.setEnabledProtocols(new String[] {protocol});
        return new RawSocket(socket);
    }

    @Test
    void aHalfCloseStillGetsItsAnswers() throws Exception {
        try (RawSocket socket = connect(server, null)) {
            socket.send(".ping\n");
            socket.halfClose();
            assertThat(socket.rest()).isEqualTo("pong\n");
        }
    }

    @Test
    void whoDoesNotSpeakTlsIsClosed_andNobodyElse() throws Exception {
        try (RawSocket holder = connect(server, null);
                RawSocket plain = new RawSocket(server.text())) {
            assertThat(holder.ask("lock,name:a")).isEqualTo("ok");
            assertThat(plain.send("lock,name:b\n").rest()).doesNotContain("ok");
            assertThat(holder.ask(".keepalive")).isEqualTo("alive");
        }
    }

    @Test
    void passwordsAndTlsGoTogether() throws Exception {
        try (TestServer both = start(
                        Security.builder().tls(pki.certificate(), pki.key()).password("p"));
                RawSocket right = connect(both, null);
                RawSocket without = connect(both, null)) {
            assertThat(right.ask(".auth,password:p")).isEqualTo("ok");
            assertThat(right.ask("lock,name:a")).isEqualTo("ok");
            without.send("lock,name:a\n");
            assertThat(without.rest()).isEqualTo("err,authentication required\n");
        }
    }

    @Test
    void withAClientAuthority_clientsNeedItsCertificate() throws Exception {
        TestPki others = new TestPki(Files.createDirectory(folder.resolve("others")));
        try (TestServer mutual =
                start(Security.builder().tls(pki.certificate(), pki.key()).clientCa(pki.authority()))) {
            try (RawSocket known = connect(mutual, pki.issue("client"))) {
                assertThat(known.ask("lock,name:a")).isEqualTo("ok");
            }
            assertRefused(mutual, null);
            assertRefused(mutual, others.issue("stranger"));
            assertRefused(mutual, pki.expired("old"));
        }
    }

    @Test
    void withTheSystemsAuthorities_clientsNeedACertificateOfOneOfThem() throws Exception {
        Security.Builder asking =
                Security.builder().tls(pki.certificate(), pki.key()).clientCertificatesOfSystem();
        try (TestServer ofSystem = start(asking)) {
            assertRefused(ofSystem, null);
            assertRefused(ofSystem, pki.issue("stranger"));
        }
        Path store = pki.trustStore();
        try {
            System.setProperty("javax.net.ssl.trustStore", store.toString());
            try (TestServer ofSystem = start(asking);
                    RawSocket known = connect(ofSystem, pki.issue("client"))) {
                assertThat(known.ask("lock,name:a")).isEqualTo("ok");
                assertRefused(ofSystem, null);
            }
        } finally {
            System.clearProperty("javax.net.ssl.trustStore");
        }
    }

    /** With TLS 1.3, the client learns of the refusal only when it reads. */
    private void assertRefused(TestServer from, @Nullable X509Bundle identity) {
        assertThatThrownBy(() -> {
                    try (RawSocket refused = connect(from, identity)) {
                        assertThat(refused.ask(".ping")).isEqualTo("no answer");
                    } catch (UncheckedIOException failed) {
                        throw failed.getCause();
                    }
                })
                .isInstanceOf(IOException.class);
    }

    @Test
    @Tag("full") // waits for the reload
    void newCertificatesServeNewConnections_andOldConnectionsLive() throws Exception {
        try (RawSocket holder = connect(server, null)) {
            assertThat(servedName(holder)).isEqualTo("CN=first");
            assertThat(holder.ask("lock,name:a")).isEqualTo("ok");
            pki.serve(pki.issue("second"));
            await("the new certificate").until(() -> nameServed().equals("CN=second"));
            pki.write("server.pem", "broken");
            assertThat(holder.ask(".keepalive")).isEqualTo("alive");
            assertThat(nameServed()).isEqualTo("CN=second");
            assertThat(holder.ask("release")).isEqualTo("released");
        }
    }

    private String nameServed() {
        try (RawSocket socket = connect(server, null)) {
            return servedName(socket);
        } catch (IOException failed) {
            return String.valueOf(failed.getMessage());
        }
    }
}
