package io.claviger.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.cli.command.BackendClientFactory;
import io.claviger.fixtures.pki.TestPki;
import io.claviger.fixtures.server.TestServer;
import io.claviger.server.access.AccessRules;
import io.claviger.server.security.Security;
import io.netty.pkitesting.X509Bundle;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests {@code claviger certs} and {@code claviger doctor} with the files that {@code certs init} makes. */
@Tag("full") // makes certificates for each test
class DoctorTest {
    @TempDir
    private Path home;

    @SuppressWarnings("NullAway.Init") // set before each test
    private Path folder;

    @BeforeEach
    void makeFiles() throws Exception {
        folder = home.resolve(".config/claviger");
        InProcessCli init = run("certs", "init", "lock1");
        assertThat(init.status()).as(init.err()).isZero();
        replace(
                "server.yaml",
                "listen: .*",
                "listen: 127.0.0.1\ndata-dir: data\ngrpc-port: off\nhttp-port: off\ntext-port: 0");
    }

    private InProcessCli run(String... words) throws Exception {
        Map<String, String> environment = new HashMap<>(Map.of("HOME", home.toString()));
        InProcessCli run = InProcessCli.start(new BackendClientFactory(), environment, words);
        run.status();
        return run;
    }

    private void replace(String file, String regex, String text) throws Exception {
        Path path = folder.resolve(file);
        Files.writeString(path, Files.readString(path).replaceFirst(regex, text));
    }

    /** Starts a server that accepts only clients with the certificate and the password. */
    private TestServer serve() throws Exception {
        TestServer server = TestServer.builder()
                .grpc()
                .security(Security.builder()
                        .tls(folder.resolve("server.pem"), folder.resolve("server-key.pem"))
                        .clientCa(folder.resolve("client.pem"))
                        .passwordFile(folder.resolve("password"))
                        .build())
                .start();
        replace("client.yaml", "url: .*", "url: localhost:" + server.text().getPort());
        return server;
    }

    private Map<String, String> contents() throws Exception {
        Map<String, String> contents = new TreeMap<>();
        try (Stream<Path> files = Files.list(folder)) {
            for (Path file : files.toList()) {
                contents.put(file.getFileName().toString(), Files.readString(file));
            }
        }
        return contents;
    }

    @Test
    void certsInit_overwritesNothing_andKeepsSecretsPrivate() throws Exception {
        Map<String, String> before = contents();
        assertThat(before)
                .containsOnlyKeys(
                        "ca.pem",
                        "client-key.pem",
                        "client.pem",
                        "client.yaml",
                        "password",
                        "server-access.yaml",
                        "server-ca-key.pem",
                        "server-key.pem",
                        "server-monitoring.password",
                        "server.pem",
                        "server.yaml");
        for (String name : before.keySet()) {
            if (name.contains("key") || name.endsWith("password")) {
                assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(folder.resolve(name))))
                        .as(name)
                        .isEqualTo("rw-------");
            }
        }
        InProcessCli again = run("certs", "init", "lock2");
        assertThat(again.status()).isEqualTo(1);
        assertThat(again.err())
                .contains("exists already, so nothing was written")
                .hasLineCount(1);
        assertThat(contents()).isEqualTo(before);
        assertThat(run("certs", "init", "lock1:7654").err()).contains("Write it without a port");
    }

    @Test
    void aServerWithTheseFilesIsSound_alsoAfterARenewal() throws Exception {
        assertThat(run("certs", "renew", "lock1", "lock2").out()).endsWith("for lock1, lock2\n");
        Files.writeString(folder.resolve("password"), " two words \r\n");
        try (TestServer server = serve()) {
            assertThat(server.server().fronts()).isNotEmpty();
            InProcessCli doctor = run("doctor");
            assertThat(doctor.status()).as(doctor.out() + doctor.err()).isZero();
            assertThat(doctor.out())
                    .contains("responds. Version", "A lock was granted", "The clock agrees", "certificate", "disk");
        }
    }

    /** A node of a cluster closes its connections when the leader changes. */
    @Test
    void aServerThatClosesTheHandshakeIsPassedOver() throws Exception {
        try (TestServer server = serve();
                ServerSocket closing = new ServerSocket(0, 9, InetAddress.getLoopbackAddress())) {
            CompletableFuture.runAsync(() -> {
                try {
                    while (true) {
                        closing.accept().close();
                    }
                } catch (IOException closed) {
                    // The test has ended.
                }
            });
            assertThat(server.server().fronts()).isNotEmpty();
            replace("client.yaml", "url: ", "url: localhost:" + closing.getLocalPort() + ",");
            InProcessCli ls = run("ls");
            assertThat(ls.status()).as(ls.err()).isZero();
        }
    }

    @Test
    void faultsOfAServerAreFound() throws Exception {
        X509Bundle expired = TestPki.selfSigned(
                "lock1",
                settings -> settings.addSanDnsName("lock1")
                        .notBefore(Instant.now().minus(Duration.ofDays(9)))
                        .notAfter(Instant.now().minus(Duration.ofDays(2))));
        Files.writeString(folder.resolve("server.pem"), expired.getCertificatePEM());
        Files.writeString(folder.resolve("server-key.pem"), expired.getPrivateKeyPEM());
        Files.setPosixFilePermissions(folder.resolve("server-key.pem"), PosixFilePermissions.fromString("rw-r--r--"));
        Files.writeString(folder.resolve("data"), "this is a file");
        try (ServerSocket other = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            replace("server.yaml", "text-port: 0", "text-port: " + other.getLocalPort());
            replace("client.yaml", "url: .*", "url: localhost:1");
            InProcessCli doctor = run("doctor");
            assertThat(doctor.status()).isEqualTo(1);
            assertThat(doctor.out().lines().filter(line -> line.startsWith("FAULT")))
                    .satisfiesExactly(
                            line -> assertThat(line)
                                    .contains("localhost:1 refuses connections. Is the server running?"),
                            line -> assertThat(line).contains("server-key.pem. Run: chmod o-r "),
                            line -> assertThat(line).contains("expired on ", "Get a new one"),
                            line -> assertThat(line).contains("cannot write to the data directory"),
                            line -> assertThat(line)
                                    .contains("cannot listen on 127.0.0.1:" + other.getLocalPort(), "another port"));
        }
    }

    /** Gives the server of this host an access file. No server runs. */
    private Path accessFile(String content) throws Exception {
        replace("server.yaml", "access-file: .*", "access-file: access.yaml");
        replace("client.yaml", "url: .*", "url: localhost:1");
        Path file = Files.writeString(folder.resolve("access.yaml"), content);
        return Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-------"));
    }

    private List<String> linesAboutAccess(String... words) throws Exception {
        return run(words)
                .out()
                .lines()
                .filter(line -> line.contains("access.yaml"))
                .toList();
    }

    @Test
    void aValidAccessFileIsReportedOnce_withItsChecksum() throws Exception {
        Path file = accessFile("ci: {users: [ci], allow: {a: lock}}\nshared: {}\n");
        assertThat(linesAboutAccess("doctor", "--access-file", file.toString()))
                .singleElement()
                .asString()
                .startsWith("ok")
                .contains("identities: 2", AccessRules.read(file, false).checksum());
    }

    @Test
    void faultsOfAnAccessFileAreFound() throws Exception {
        Path file = accessFile("ci: {allow: {a: lock}}\nidle: {users: [idle]}\n");
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-rw-rw-"));
        assertThat(linesAboutAccess("doctor")).singleElement().asString().contains("FAULT", "chmod o-w");
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-------"));
        assertThat(linesAboutAccess("doctor"))
                .allMatch(line -> line.startsWith("FAULT"))
                .satisfiesExactly(
                        line -> assertThat(line).contains("identity ci", "has no password, certificate or user"),
                        line -> assertThat(line).contains("identity idle", "has no role"));
        Files.writeString(file, "ci:\n  allow: {a: lokc}\n");
        assertThat(linesAboutAccess("doctor"))
                .singleElement()
                .asString()
                .startsWith("FAULT")
                .contains("line 2", "lokc");
    }

    @Test
    void aCaThatLetsClientsActAsNodesIsFound() throws Exception {
        accessFile("{}");
        InetAddress here = InetAddress.getLoopbackAddress();
        try (ServerSocket b = new ServerSocket(0, 1, here);
                ServerSocket c = new ServerSocket(0, 1, here)) {
            String nodes = "a=127.0.0.1:1,b=127.0.0.1:" + b.getLocalPort() + ",c=127.0.0.1:" + c.getLocalPort();
            replace("server.yaml", "text-port: 0", "text-port: 0\nnode: a\ncluster: " + nodes + "\nclient-ca: ca.pem");
            assertThat(run("doctor").out()).containsPattern("FAULT .*a client could bypass the access file");
        }
    }

    @Test
    void faultsOfAClientAreFound() throws Exception {
        try (TestServer server = serve()) {
            Files.writeString(folder.resolve("password"), "a wrong one \r\n");
            assertThat(run("doctor").out()).contains("FAULT  localhost:", "wrong password");
            replace("client.yaml", "localhost", "127.0.0.1");
            X509Bundle other = TestPki.selfSigned("other", settings -> settings);
            Files.writeString(folder.resolve("ca.pem"), other.getCertificatePEM());
            assertThat(run("doctor").out()).contains("certificate is not trusted");
            assertThat(server.server().fronts()).isNotEmpty();
        }
        replace("client.yaml", "url", "ulr");
        InProcessCli wrong = run("doctor");
        assertThat(wrong.status()).isEqualTo(1);
        assertThat(wrong.err()).contains("client.yaml, line 1: unknown key 'ulr'. Did you mean url?");
    }
}
