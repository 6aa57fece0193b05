package io.claviger.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.fixtures.Program;
import io.claviger.fixtures.RawSocket;
import io.claviger.fixtures.pki.TestPki;
import io.netty.pkitesting.X509Bundle;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the security options of {@code claviger serve} with processes. */
@Tag("full")
class ServeSecurityE2eTest {
    private static final String SECRET = "open-sesame";
    private static final String TEXT_FRONT = "(?m)^text \\S+:(\\d+)$";

    @TempDir
    private Path folder;

    private static Program serve(Map<String, String> environment, String... args) throws Exception {
        String[] all = new String[args.length + 5];
        all[0] = "serve";
        all[1] = "--text-port=0";
        all[2] = "--grpc-port=0";
        all[3] = "--http-port=off";
        all[4] = "--ipc-socket=off";
        System.arraycopy(args, 0, all, 5, args.length);
        return CliPrograms.start("claviger", environment, all);
    }

    private static Program serve(String... args) throws Exception {
        return serve(Map.of(), args);
    }

    private static void assertRefused(Program.Result result, String... parts) {
        assertThat(result.status()).as(result.err()).isEqualTo(2);
        assertThat(result.out()).isEmpty();
        assertThat(result.err()).contains(parts).doesNotContain("\tat ", "Exception", SECRET);
        // A line about the state in memory may come before the error.
        assertThat(result.err().lines().count()).as(result.err()).isLessThanOrEqualTo(2);
    }

    private String file(String name, String content) throws Exception {
        return Files.writeString(folder.resolve(name), content).toString();
    }

    private X509Bundle identity() throws Exception {
        X509Bundle identity = TestPki.selfSigned("localhost", settings -> settings.addSanDnsName("localhost"));
        file("server.pem", identity.getCertificatePEM());
        file("server.key", identity.getPrivateKeyPEM());
        return identity;
    }

    @Test
    void tlsAndPassword_serveBeyondLoopbackToo() throws Exception {
        X509Bundle identity = identity();
        String[] options = {
            "--listen=0.0.0.0",
            "--tls-cert=" + folder.resolve("server.pem"),
            "--tls-key=" + folder.resolve("server.key"),
            "--password-file=" + file("password", SECRET + "\n")
        };
        SSLContext trusting = SSLContext.getInstance("TLS");
        trusting.init(null, new TrustManager[] {identity.toTrustManager()}, null);
        try (Program server = serve(options).awaitOut("ready")) {
            int port = server.port(TEXT_FRONT);
            try (RawSocket plain = new RawSocket(port);
                    RawSocket socket = new RawSocket(
                            trusting.getSocketFactory().createSocket(plain.socket(), "localhost", port, true))) {
                socket.send(".auth,password:" + SECRET + "\nlock,name:a\n");
                assertThat(socket.line()).isEqualTo("ok");
                assertThat(socket.line()).isEqualTo("ok");
            }
            assertThat(server.signal("TERM").await().err()).doesNotContain("WARNING", SECRET);
        }
    }

    @Test
    void password_fromTheEnvironment() throws Exception {
        try (Program server = serve(Map.of("CLAVIGER_PASSWORD", SECRET)).awaitOut("ready")) {
            int port = server.port(TEXT_FRONT);
            assertThat(RawSocket.askOnce(port, "lock,name:a")).isEqualTo("err,authentication required");
            assertThat(RawSocket.askOnce(port, ".auth,password:" + SECRET)).isEqualTo("ok");
            assertThat(RawSocket.askOnce(port, ".auth,password:x")).isEqualTo("err,wrong password");
            Program.Result result = server.signal("TERM").await();
            assertThat(result.out() + result.err()).doesNotContain(SECRET).contains("Wrong password from /127.0.0.1");
        }
    }

    @Test
    void beyondLoopback_halfOfItNeedsInsecure() throws Exception {
        identity();
        String cert = "--tls-cert=" + folder.resolve("server.pem");
        String key = "--tls-key=" + folder.resolve("server.key");
        assertRefused(
                serve("--listen=0.0.0.0", cert, key).await(),
                "without authentication. Add --tls-cert and",
                "--insecure");
        assertRefused(
                serve("--listen=0.0.0.0", "--password=" + SECRET).await(), "without encryption. Add --tls-cert and");
        assertRefused(serve("--listen=0.0.0.0").await(), "without encryption and authentication");
        try (Program server =
                serve("--listen=0.0.0.0", "--password=" + SECRET, "--insecure").awaitOut("ready")) {
            assertThat(server.signal("TERM").await().err())
                    .contains("WARNING: 0.0.0.0 accepts other hosts without encryption (--insecure)");
        }
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "--tls-cert=a.pem                          | --tls-cert needs --tls-key as well",
                "--tls-key=a.pem                           | --tls-key needs --tls-cert as well",
                "--client-ca=a.pem                         | --client-ca needs --tls-cert as well",
                "--tls-cert= --tls-key=x                   | --tls-cert '' is not a file name",
                "--tls-cert=absent.pem --tls-key=absent    | TLS certificate file absent.pem: no such file",
                "--password-file=absent                    | password file ***: no such file",
                "--access-file=absent                      | access file absent: no such file",
                "--trusted-proxy=::1,proxy                 | --trusted-proxy is invalid: 'proxy' is no IP address",
                "--password-file=/                         | password file /: is a directory",
                "--password=                               | --password is invalid: the password is empty",
                "--password=open-sesame --password-file=x  | --password cannot be combined with --password-file",
            })
    void badOptions_areNamed(String arguments, String message) throws Exception {
        assertRefused(serve(arguments.split(" ")).await(), "claviger serve: " + message);
    }

    @Test
    void badFiles_areNamed() throws Exception {
        identity();
        String cert = "--tls-cert=" + folder.resolve("server.pem");
        String key = "--tls-key=" + folder.resolve("server.key");
        file("server.key", "garbage");
        assertRefused(serve(cert, key).await(), "claviger serve: TLS key file ", "server.key: is not PEM");
        assertRefused(
                serve(cert, "--tls-key=" + folder.resolve("server.pem")).await(),
                "server.pem: has no private key but CERTIFICATE");
        assertRefused(
                serve("--password-file=" + file("p", "\n")).await(), "password file ", "p: the password is empty");
        assertRefused(
                serve("--config=" + file("c.yaml", "password: ''\n")).await(),
                "--password is invalid: the password is empty (");
    }

    @Test
    void printedConfig_hasNoPassword() throws Exception {
        Program.Result printed = serve(
                        Map.of("CLAVIGER_PASSWORD", SECRET), "--tls-cert=a.pem", "--tls-key=b.pem", "--print-config")
                .await();
        assertThat(printed.err()).isEmpty();
        assertThat(printed.out())
                .contains("tls-cert: " + Path.of("a.pem").toAbsolutePath() + "\n", "/b.pem\n")
                .contains("# password: not shown\n")
                .doesNotContain(SECRET);
        Program.Result again = serve("--config=" + file("c.yaml", printed.out()), "--print-config")
                .await();
        assertThat(again.out()).contains("/a.pem\n").doesNotContain("password:");
    }

    @Test
    void tcpnetlockServer_staysPlain() throws Exception {
        try (Program server =
                CliPrograms.start("tcpnetlock_server", Map.of("CLAVIGER_PASSWORD", SECRET), "--port=0", "--info")) {
            server.awaitErr("tnl_server:Started server");
            int port = server.awaitErr("\n").port("listening on localhost:(\\d+)");
            assertThat(RawSocket.askOnce(port, "lock,name:a")).startsWith("ok");
        }
    }
}
