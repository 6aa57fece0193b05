package io.claviger.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.gson.JsonElement;
import com.google.gson.JsonParser;
import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.ServerAddress;
import io.claviger.UnavailableException;
import io.claviger.cli.command.BackendClientFactory;
import io.claviger.protocol.ldlm.LDLMGrpc;
import io.claviger.protocol.ldlm.TryLockRequest;
import io.claviger.server.ClavigerServer;
import io.claviger.server.ClusterConfig;
import io.claviger.server.ServerConfig;
import io.claviger.server.security.Security;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.MetadataUtils;
import io.netty.pkitesting.CertificateBuilder;
import io.netty.pkitesting.X509Bundle;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Takes one cluster with TLS and a password through its outages, and asks it with every kind of client. */
@Tag("full")
@Timeout(value = 300, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class ClusterOutageE2eTest {
    private static final List<String> NAMES = List.of("a", "b", "c");
    private static final String PASSWORD = "the-right-password";
    private static final String NO_MAJORITY =
            "no majority: node b has no leader because a and c do not answer. 2 of 3 nodes are needed";
    private static final int TEXT = 0;
    private static final int GRPC = 1;
    private static final int HTTP = 2;
    private static final int NODES = 3;

    private final Path folder;
    private final Map<String, ClavigerServer> running = new TreeMap<>();
    private final Map<String, ServerAddress> members = new TreeMap<>();
    private final List<Integer> ports = new ArrayList<>();
    private final X509Bundle authority;
    private final SSLContext tls = SSLContext.getInstance("TLS");

    private record Result(int status, String out, String err) {}

    ClusterOutageE2eTest(@TempDir Path folder) throws Exception {
        this.folder = folder;
        while (ports.size() < 4 * NAMES.size()) {
            // Below the ports that the system gives to others while a node is stopped.
            int port = ThreadLocalRandom.current().nextInt(10_000, 30_000);
            if (!ports.contains(port) && isFree(port)) {
                ports.add(port);
            }
        }
        NAMES.forEach(name -> members.put(name, new ServerAddress("127.0.0.1", port(name, NODES))));
        authority = new CertificateBuilder()
                .ecp256()
                .notAfter(Instant.now().plus(Duration.ofDays(365)))
                .subject("CN=ca")
                .setIsCertificateAuthority(true)
                .buildSelfSigned();
        Files.writeString(folder.resolve("ca.pem"), authority.getCertificatePEM());
        Files.writeString(folder.resolve("password"), PASSWORD);
        issue(new CertificateBuilder());
        tls.init(null, new TrustManager[] {authority.toTrustManager()}, null);
    }

    private void issue(CertificateBuilder usage) throws Exception {
        X509Bundle node = usage.ecp256()
                .notAfter(Instant.now().plus(Duration.ofDays(365)))
                .subject("CN=node")
                .addSanIpAddress("127.0.0.1")
                .buildIssuedBy(authority);
        Files.writeString(folder.resolve("node.pem"), node.getCertificatePEM());
        Files.writeString(folder.resolve("key.pem"), node.getPrivateKeyPEM());
    }

    private static boolean isFree(int port) {
        try (ServerSocket probe = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
            return probe.isBound();
        } catch (IOException taken) {
            return false;
        }
    }

    private int port(String node, int kind) {
        return ports.get(4 * NAMES.indexOf(node) + kind);
    }

    private void start(String name, String directory) throws Exception {
        start(name, directory, true);
    }

    private void start(String name, String directory, boolean hasNodeCa) throws Exception {
        Path certificate = folder.resolve("node.pem");
        Path key = folder.resolve("key.pem");
        ClusterConfig.NodeTls files = new ClusterConfig.NodeTls(certificate, key, folder.resolve("ca.pem"));
        running.put(
                name,
                ClavigerServer.start(ServerConfig.builder()
                        .textPort(port(name, TEXT))
                        .grpcPort(port(name, GRPC))
                        .httpPort(port(name, HTTP))
                        .security(Security.builder()
                                .tls(certificate, key)
                                .password(PASSWORD)
                                .build())
                        .dataDirectory(folder.resolve(directory))
                        .cluster(new ClusterConfig(name, members, hasNodeCa ? Optional.of(files) : Optional.empty()))
                        .build()));
    }

    private void stop(String name) {
        Objects.requireNonNull(running.remove(name)).close();
    }

    @AfterEach
    void stop() {
        running.values().forEach(ClavigerServer::close);
    }

    /** Returns the URL of the nodes with these letters. */
    private String url(String nodes) {
        return nodes.chars()
                .mapToObj(name -> "127.0.0.1:" + port(Character.toString(name), TEXT))
                .collect(Collectors.joining(
                        ",",
                        "claviger://",
                        "?connect-timeout=2s&ca=" + folder.resolve("ca.pem") + "&password-file="
                                + folder.resolve("password")));
    }

    private Result run(String nodes, String... args) throws Exception {
        InJvm run = InJvm.start(new BackendClientFactory(), Map.of("CLAVIGER_URL", url(nodes), "COLUMNS", "500"), args);
        return new Result(run.status(), run.out(), run.err());
    }

    /** Sends a request from a loopback address, and returns everything until the server closes the connection. */
    private String send(String from, int port, String request) throws IOException {
        try (Socket socket = tls.getSocketFactory().createSocket("127.0.0.1", port, InetAddress.getByName(from), 0)) {
            socket.getOutputStream().write(request.getBytes(UTF_8));
            return new String(socket.getInputStream().readAllBytes(), UTF_8);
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
        return send(from, port(node, HTTP), request + " HTTP/1.0\r\nHost: localhost\r\n" + login + "\r\n");
    }

    /** Repeats a question until its answer has all these parts, and returns that answer. */
    private static String await(Callable<String> question, String... parts) throws Exception {
        long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(60);
        String response = "";
        while (System.nanoTime() - end < 0 && !List.of(parts).stream().allMatch(response::contains)) {
            Thread.sleep(100);
            try {
                response = question.call();
            } catch (IOException changeOfLeader) {
                response = changeOfLeader.toString();
            }
        }
        assertThat(response).contains(parts);
        return response;
    }

    @Test
    void everyNodeExplainsItself() throws Exception {
        start("b", "b");
        await(() -> http("b", "GET /health/live"), "200 OK", "waits for the first start", "a and c do not answer");
        await(() -> http("b", "GET /health/ready"), " 503 ");
        assertThat(run("b", "cluster", "status").out()).contains("waits for the first start");
        start("a", "a");
        start("c", "c");
        await(() -> run("b", "cluster", "status").out(), "leads", "follows");
        await(() -> http("b", "GET /health/ready"), "200 OK");
        eachNodeHasItsFigures();
        clientsOfAFollowerKeepTheirAddresses();

        try (LockClient client = LockClient.connect(url("abc") + "&session-ttl=10m")) {
            // Not closed after a failure, because a release waits for the majority.
            Lease lease = client.lock("migrate").acquire();
            stop("c");
            stop("a");
            await(() -> http("b", "GET /health/live"), "200 OK", NO_MAJORITY);
            // Unlike the own pages of a node, this check waits for an election, as commands do.
            await(() -> http("b", "GET /health/ready"), " 503 ", NO_MAJORITY);
            commandsNameTheMissingNodes();
            everyProtocolNamesTheMissingNodes();
            start("a", "a");
            await(() -> http("b", "GET /health/ready"), "200 OK");
            await(() -> run("ab", "show", "migrate").out(), "migrate");
            lease.renew();
            assertThat(lease.isValid()).isTrue();
            lease.close();
        }

        start("c", "new disk");
        await(() -> http("c", "GET /health/live"), "node c is new", "claviger cluster replace c");
        assertThat(run("cab", "cluster", "replace", "c").status())
                .as("the client tries the next node")
                .isZero();
        // The lost disk of c had its first start.
        await(
                () -> Files.readString(folder.resolve("new disk/history-of-others.jsonl")),
                "\"STARTED\",\"lock\":\"\",\"client\":\"c\"",
                "127.0.0.2");
    }

    private void eachNodeHasItsFigures() throws Exception {
        await(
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
        assertThat(send("127.0.0.2", port("b", TEXT), ".auth,password:old\n")).startsWith("err,wrong password");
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
                                port("a", TEXT) + " refuses connections",
                                port("c", TEXT) + " refuses connections")
                        .doesNotContain("claviger serve"));
        assertThat(run("a", "cluster", "status").err())
                .contains("no node runs at")
                .doesNotContain("claviger serve");
    }

    private void everyProtocolNamesTheMissingNodes() throws Exception {
        assertThatThrownBy(() -> LockClient.connect(url("b")))
                .isInstanceOf(UnavailableException.class)
                .hasMessageContaining(NO_MAJORITY);
        assertThat(send("127.0.0.1", port("b", TEXT), ".auth,password:" + PASSWORD + "\nlock,name:x\n"))
                .isEqualTo("ok\nerr," + NO_MAJORITY + "\n");
        assertThat(send("127.0.0.1", port("b", TEXT), "lock,name:x\n")).isEqualTo("err,authentication required\n");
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
        ManagedChannel channel = NettyChannelBuilder.forAddress("127.0.0.1", port("b", GRPC))
                .sslContext(GrpcSslContexts.forClient()
                        .trustManager(authority.getCertificate())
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
        for (String name : NAMES) {
            start(name, name, false);
        }
        await(() -> run("abc", "doctor").out(), "FAULT  The password does not protect the port for nodes", "--node-ca");
    }

    @Test
    void theDoctorFindsACertificateThatNodesRefuseFromEachOther() throws Exception {
        issue(new CertificateBuilder().addExtendedKeyUsageServerAuth());
        String nodes = members.entrySet().stream().map(Object::toString).collect(Collectors.joining(","));
        Path file = Files.writeString(folder.resolve("server.yaml"), """
                node: a
                cluster: %s
                text-port: %d
                grpc-port: off
                http-port: off
                data-dir: %3$s/a
                tls-cert: %3$s/node.pem
                tls-key: %3$s/key.pem
                node-ca: %3$s/ca.pem
                """.formatted(nodes, port("a", TEXT), folder));
        assertThat(run("a", "doctor", file.toString()).out()).contains("is for servers only");
    }
}
