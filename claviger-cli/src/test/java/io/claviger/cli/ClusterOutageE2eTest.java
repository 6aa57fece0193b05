package io.claviger.cli;

import static io.claviger.fixtures.Await.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.gson.JsonElement;
import com.google.gson.JsonParser;
import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.UnavailableException;
import io.claviger.cli.command.BackendClientFactory;
import io.claviger.fixtures.Program.Result;
import io.claviger.fixtures.RawSocket;
import io.claviger.fixtures.pki.TestPki;
import io.claviger.fixtures.server.TestCluster;
import io.claviger.protocol.ldlm.LDLMGrpc;
import io.claviger.protocol.ldlm.TryLockRequest;
import io.claviger.server.security.Security;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.MetadataUtils;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Takes one cluster with TLS and a password through its outages, and asks it with every kind of client. */
@Tag("full")
@Timeout(value = 300, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class ClusterOutageE2eTest {

    private static final String PASSWORD = "the-right-password";
    private static final String NO_MAJORITY =
            "no majority: node b has no leader because a and c do not answer. 2 of 3 nodes are needed";

    private final Path folder;
    private final TestPki pki;
    private final SSLContext tls;
    private final TestCluster cluster;

    ClusterOutageE2eTest(@TempDir Path folder) {
        this.folder = folder;
        pki = new TestPki(folder, Duration.ofDays(365));
        pki.serve(pki.issue("node", settings -> settings.addSanIpAddress("127.0.0.1")));
        pki.write("password", PASSWORD);
        tls = pki.client(null);
        cluster = TestCluster.of(3, folder)
                .config((name, config) -> config.grpcPort(0)
                        .httpPort(0)
                        .security(Security.builder()
                                .tls(pki.certificate(), pki.key())
                                .password(PASSWORD)
                                .build()));
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    /** Returns the URL of the nodes with these letters. */
    private String url(String nodes) {
        return "claviger://" + cluster.servers(nodes.split("")) + "?connect-timeout=2s&ca=" + pki.authority()
                + "&password-file=" + pki.file("password");
    }

    private Result run(String nodes, String... args) throws Exception {
        InProcessCli run = InProcessCli.start(
                new BackendClientFactory(), Map.of("CLAVIGER_URL", url(nodes), "COLUMNS", "500"), args);
        return run.result();
    }

    /** Sends a request from a loopback address, and returns everything until the server closes the connection. */
    private String send(String from, int port, String request) throws IOException {
        try (RawSocket socket =
                new RawSocket(tls.getSocketFactory().createSocket("127.0.0.1", port, InetAddress.getByName(from), 0))) {
            return socket.send(request).rest();
        }
    }

    private String http(String node, String request) throws IOException {
        return http("127.0.0.1", node, request, PASSWORD);
    }

    private String http(String from, String node, String request, String password) throws IOException {
        String login = password.isEmpty()
                ? ""
                : "Authorization: Basic " + Base64.getEncoder().encodeToString((":" + password).getBytes(UTF_8))
                        + "\r\n";
        return send(
                from,
                cluster.node(node).http().getPort(),
                request + " HTTP/1.0\r\nHost: localhost\r\n" + login + "\r\n");
    }

    /** Repeats a request until its response has all these parts. A change of the leader closes connections. */
    private static void assertEventually(Callable<String> request, String... parts) {
        await().pollInterval(Duration.ofMillis(100))
                .ignoreExceptionsMatching(
                        failure -> failure instanceof IOException || failure instanceof UncheckedIOException)
                .untilAsserted(() -> assertThat(request.call()).contains(parts));
    }

    @Test
    void everyNodeExplainsItself() throws Exception {
        cluster.tls(pki.certificate(), pki.key(), pki.authority());
        cluster.start("b");
        assertEventually(
                () -> http("b", "GET /health/live"), "200 OK", "waits for the first start", "a and c do not answer");
        assertEventually(() -> http("b", "GET /health/ready"), " 503 ");
        assertThat(run("b", "cluster", "status").out()).contains("waits for the first start");
        cluster.start("a");
        cluster.start("c");
        assertEventually(() -> run("b", "cluster", "status").out(), "leads", "follows");
        assertEventually(() -> http("b", "GET /health/ready"), "200 OK");
        eachNodeHasItsFigures();
        clientsOfAFollowerKeepTheirAddresses();

        try (LockClient client = LockClient.connect(url("abc") + "&session-ttl=10m")) {
            // Not closed after a failure, because a release waits for the majority.
            Lease lease = client.lock("migrate").acquire();
            cluster.stop("c");
            cluster.stop("a");
            assertEventually(() -> http("b", "GET /health/live"), "200 OK", NO_MAJORITY);
            // Unlike the own pages of a node, this check waits for an election, as commands do.
            assertEventually(() -> http("b", "GET /health/ready"), " 503 ", NO_MAJORITY);
            commandsNameTheMissingNodes();
            everyProtocolNamesTheMissingNodes();
            cluster.start("a");
            assertEventually(() -> http("b", "GET /health/ready"), "200 OK");
            assertEventually(() -> run("ab", "show", "migrate").out(), "migrate");
            lease.renew();
            assertThat(lease.isValid()).isTrue();
            lease.close();
        }

        cluster.startIn("c", folder.resolve("new disk"));
        assertEventually(() -> http("c", "GET /health/live"), "node c is new", "claviger cluster replace c");
        assertThat(run("cab", "cluster", "replace", "c").status())
                .as("the client tries the next node")
                .isZero();
        // The lost disk of c had its first start.
        assertEventually(
                () -> Files.readString(folder.resolve("new disk/history-of-others.jsonl")),
                "\"STARTED\",\"lock\":\"\",\"client\":\"c\"",
                "127.0.0.2");
    }

    private void eachNodeHasItsFigures() throws Exception {
        assertEventually(
                () -> {
                    String response = http("b", "GET /api/v1/server");
                    JsonElement nodes = JsonParser.parseString(response.substring(response.indexOf('{')))
                            .getAsJsonObject()
                            .get("nodes");
                    List<String> fields = List.of("lag_entries", "uptime_seconds", "disk_seconds", "disk_full");
                    return nodes.getAsJsonArray().asList().stream()
                                    .filter(node ->
                                            node.getAsJsonObject().keySet().containsAll(fields))
                                    .count()
                            + " nodes";
                },
                "3 nodes");
    }

    /** The history names the address that gets the delay. */
    private void clientsOfAFollowerKeepTheirAddresses() throws Exception {
        assertThat(send("127.0.0.2", cluster.textPort("b"), ".auth,password:old\n"))
                .startsWith("err,wrong password");
        assertThat(http("127.0.0.3", "b", "GET /api/v1/locks", "old")).contains(" 401 ");
        assertThat(run("b", "history").out()).contains("127.0.0.2", "127.0.0.3").doesNotContain("127.0.0.1");
    }

    private void commandsNameTheMissingNodes() throws Exception {
        Result status = run("abc", "cluster", "status");
        assertThat(status.status()).isEqualTo(125);
        assertThat(status.out())
                .containsPattern("a +\\S+ +does not answer\nb +\\S+ +has no leader\nc +\\S+ +does not answer\n");
        assertThat(status.err()).containsPattern("^versions: a unknown, b \\d.*, c unknown\n");
        Result job = run("abc", "run", "nightly", "--", "true");
        assertThat(job.status()).isEqualTo(125);
        Result doctor = run("abc", "doctor");
        assertThat(doctor.status()).isOne();
        assertThat(List.of(status.err(), job.err(), doctor.out()))
                .allSatisfy(message -> assertThat(message)
                        .contains(
                                NO_MAJORITY,
                                cluster.textPort("a") + " refuses connections",
                                cluster.textPort("c") + " refuses connections")
                        .doesNotContain("claviger serve"));
        assertThat(run("a", "cluster", "status").err())
                .contains("no node runs at")
                .doesNotContain("claviger serve");
    }

    private void everyProtocolNamesTheMissingNodes() throws Exception {
        assertThatThrownBy(() -> LockClient.connect(url("b")))
                .isInstanceOf(UnavailableException.class)
                .hasMessageContaining(NO_MAJORITY);
        assertThat(send("127.0.0.1", cluster.textPort("b"), ".auth,password:" + PASSWORD + "\nlock,name:x\n"))
                .isEqualTo("ok\nerr," + NO_MAJORITY + "\n");
        assertThat(send("127.0.0.1", cluster.textPort("b"), "lock,name:x\n"))
                .isEqualTo("err,authentication required\n");
        for (String request : List.of(
                "GET /api/v1/server",
                "GET /health/ready",
                "GET /health/serving",
                "GET /metrics",
                "POST /session",
                "POST /v1/lock")) {
            assertThat(http("b", request)).as(request).contains(" 503 ", NO_MAJORITY);
        }
        for (String password : List.of("", "old")) {
            assertThat(http("127.0.0.4", "b", "GET /api/v1/server", password))
                    .contains(" 401 ")
                    .doesNotContain("majority");
        }
        assertThat(http("127.0.0.1", "b", "GET /", "")).contains("200 OK", "console.js");
        assertThatThrownBy(() -> lockOverGrpc(PASSWORD)).hasMessage("UNAVAILABLE: " + NO_MAJORITY);
        assertThatThrownBy(() -> lockOverGrpc("old")).hasMessageContaining("invalid credentials");
    }

    private void lockOverGrpc(String password) throws IOException {
        ManagedChannel channel = NettyChannelBuilder.forAddress(
                        "127.0.0.1", cluster.node("b").grpc().getPort())
                .sslContext(GrpcSslContexts.forClient()
                        .trustManager(pki.authority().toFile())
                        .build())
                .build();
        Metadata headers = new Metadata();
        headers.put(Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER), password);
        try {
            LDLMGrpc.newBlockingStub(channel)
                    .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers))
                    .tryLock(TryLockRequest.newBuilder().setName("x").build());
        } finally {
            channel.shutdownNow();
        }
    }

    @Test
    void S19_theDoctorSaysThatAPasswordDoesNotProtectThePortForNodes() throws Exception {
        cluster.start();
        assertEventually(
                () -> run("abc", "doctor").out(),
                "FAULT  The password does not protect the port for nodes",
                "--node-ca");
    }

    @Test
    void theDoctorFindsACertificateThatNodesRefuseFromEachOther() throws Exception {
        pki.serve(pki.issue(
                "node", settings -> settings.addSanIpAddress("127.0.0.1").addExtendedKeyUsageServerAuth()));
        Path file = Files.writeString(
                folder.resolve("server.yaml"), """
                node: a
                cluster: %s
                text-port: %d
                grpc-port: off
                http-port: off
                data-dir: %3$s/a
                tls-cert: %3$s/server.pem
                tls-key: %3$s/server.key
                node-ca: %3$s/ca.pem
                """.formatted(cluster.memberList(), cluster.textPort("a"), folder));
        assertThat(run("a", "doctor", file.toString()).out()).contains("is for servers only");
    }
}
