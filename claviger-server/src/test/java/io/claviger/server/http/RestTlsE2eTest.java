package io.claviger.server.http;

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
import java.net.SocketException;
import java.net.URI;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Duration;
import javax.net.ssl.SSLSocket;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests TLS on the HTTP front with the JDK's own clients. */
class RestTlsE2eTest {
    @TempDir
    private Path folder;

    @SuppressWarnings("NullAway.Init") // Set before each test.
    private TestPki pki;

    private @Nullable TestServer server;

    @BeforeEach
    void makeFiles() {
        pki = new TestPki(folder);
        pki.serve(pki.issue("first"));
    }

    @AfterEach
    void stop() {
        if (server != null) {
            server.close();
        }
    }

    private TestServer start(Security.Builder security) {
        TestServer started = TestServer.builder()
                .http()
                .withoutConsole()
                .security(security.tls(pki.certificate(), pki.key()).build())
                .start();
        server = started;
        return started;
    }

    private RestClient client(TestServer to, @Nullable X509Bundle identity) {
        return new RestClient(URI.create("https://localhost:" + to.http().getPort()), pki.client(identity));
    }

    private static boolean isAnsweredInPlainText(RawSocket client) {
        try {
            return client.rest().contains("HTTP/1.1");
        } catch (UncheckedIOException failed) {
            if (failed.getCause() instanceof SocketException) {
                return false;
            }
            throw failed;
        }
    }

    private String servedName(TestServer to) throws IOException {
        try (SSLSocket socket = pki.connect(null, to.http().getPort())) {
            X509Certificate certificate = (X509Certificate) socket.getSession().getPeerCertificates()[0];
            return certificate.getSubjectX500Principal().getName();
        }
    }

    @Test
    void theApiIsTheSameAndTheCookieIsSecure() {
        RestClient client = client(start(Security.builder()), null);
        HttpResponse<String> opened = client.open();
        assertThat(opened.headers().firstValue("set-cookie").orElseThrow())
                .endsWith("; HttpOnly; SameSite=Strict; Secure");
        String key = client.lock("a");
        assertThat(client.unlock("a", key).get("unlocked").getAsBoolean()).isTrue();
        assertThat(client.send("DELETE", "/session", "").headers().firstValue("set-cookie"))
                .hasValue("ldlm-session=; Path=/; HttpOnly; SameSite=Strict; Secure");
    }

    @Test
    void plainTextIsNotServed() {
        TestServer to = start(Security.builder());
        try (RawSocket plain = new RawSocket(to.http()).send("GET /openapi.json HTTP/1.1\r\nHost: localhost\r\n\r\n")) {
            assertThat(isAnsweredInPlainText(plain)).isFalse();
        }
    }

    @Test
    void clientsNeedACertificateIfOneIsAskedFor() throws Exception {
        TestServer to = start(Security.builder().clientCa(pki.authority()));
        RestClient known = client(to, pki.issue("client"));
        known.open();
        assertThat(known.lock("a")).isNotEmpty();
        RestClient unknown = client(to, null);
        assertThatThrownBy(unknown::open).isInstanceOf(UncheckedIOException.class);
        TestPki strangers = new TestPki(Files.createDirectory(folder.resolve("strangers")));
        RestClient stranger = client(to, strangers.issue("stranger"));
        assertThatThrownBy(stranger::open).isInstanceOf(UncheckedIOException.class);
    }

    @Test
    @Tag("full") // waits for the reload
    void replacedFilesServeNewConnections() throws Exception {
        TestServer to = start(Security.builder());
        assertThat(servedName(to)).isEqualTo("CN=first");
        try (RawSocket standing = new RawSocket(pki.connect(null, to.http().getPort()))) {
            pki.serve(pki.issue("second"));
            await().atMost(Duration.ofSeconds(30))
                    .pollInterval(Duration.ofMillis(200))
                    .until(() -> servedName(to).equals("CN=second"));
            standing.post("/session", "", "");
            assertThat(standing.response().status()).isEqualTo(201);
        }
    }

    @Test
    void aServerClosesWithClientsThatNeverShookHands() throws Exception {
        TestServer to = start(Security.builder());
        try (RawSocket silent = new RawSocket(to.http())) {
            assertThat(client(to, null).open().statusCode()).isEqualTo(201);
            to.close();
            silent.socket().setSoTimeout(5_000);
            assertThat(silent.read()).isNegative();
        }
    }
}
