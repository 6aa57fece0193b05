package io.claviger.server.http;

import static io.claviger.fixtures.Await.await;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.ServerAddress;
import io.claviger.fixtures.RawSocket;
import io.claviger.fixtures.pki.TestPki;
import io.claviger.fixtures.server.TestCluster;
import io.claviger.server.ClusterConfig;
import io.claviger.server.FrontAddress;
import io.claviger.server.security.Security;
import io.claviger.testkit.internal.FreePorts;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.FutureTask;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Takes three nodes with TLS and a password through their roles, and calls their HTTP ports. */
@Tag("full")
@Timeout(value = 180, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class NodePortsE2eTest {
    private static final String PASSWORD = "the-right-password";
    private static final String LOGIN = "Authorization: Bearer " + PASSWORD + "\r\n";
    private static final String REQUESTS = "/api/v1/requests/a-request-of-the-";

    private static final ConditionFactory WAIT = await().pollInterval(Duration.ofMillis(100));

    private final TestCluster cluster;
    private final List<AutoCloseable> others = new CopyOnWriteArrayList<>();
    private final Path folder;
    private TestPki pki;

    NodePortsE2eTest(@TempDir Path folder) {
        this.folder = folder;
        cluster = TestCluster.of(3, folder);
        pki = new TestPki(folder);
        pki.serve(pki.issue("first"));
    }

    @AfterEach
    void stop() throws Exception {
        cluster.close();
        for (AutoCloseable other : others) {
            other.close();
        }
    }

    private void start(UnaryOperator<ClusterConfig> change) {
        Security security = Security.builder()
                .tls(pki.certificate(), pki.key())
                .password(PASSWORD)
                .build();
        cluster.host("localhost")
                .tls(pki.certificate(), pki.key(), pki.authority())
                .electionTimeout(Duration.ofSeconds(5))
                .config((name, config) -> config.grpcPort(0).httpPort(0).security(security))
                .clusterConfig(change)
                .start();
        for (String name : cluster.members().keySet()) {
            WAIT.untilAsserted(() -> assertThat(page(name, "/node/ready")).contains(" 200 "));
        }
    }

    private int httpPort(String node) {
        return cluster.node(node).http().getPort();
    }

    private Socket connect(String node) throws IOException {
        return pki.connect(null, httpPort(node));
    }

    private static String head(String call, String headers) {
        return call + " HTTP/1.1\r\nHost: localhost\r\n" + headers + "\r\n";
    }

    /** Sends text, and reads one answer. */
    private static String send(Socket socket, String text) throws IOException {
        socket.getOutputStream().write(text.getBytes(ISO_8859_1));
        InputStream in = socket.getInputStream();
        String head = readUntil(in, "\r\n\r\n");
        Matcher length = Pattern.compile("Content-Length: (\\d+)").matcher(head);
        if (text.startsWith("HEAD")) {
            return head;
        }
        if (length.find()) {
            return head + new String(in.readNBytes(Integer.parseInt(length.group(1))), ISO_8859_1);
        }
        return head.contains("chunked") ? head + readUntil(in, "\r\n0\r\n\r\n") : head;
    }

    private static String readUntil(InputStream in, String end) throws IOException {
        StringBuilder text = new StringBuilder();
        while (text.indexOf(end, text.length() - end.length()) < 0) {
            int next = in.read();
            if (next < 0) {
                throw new IOException("closed after: " + text);
            }
            text.append((char) next);
        }
        return text.toString();
    }

    private static String get(Socket socket, String path) throws IOException {
        return send(socket, head("GET " + path, LOGIN));
    }

    /** Returns the response on a new connection, or the failure. */
    private String page(String node, String path) {
        try (Socket socket = connect(node)) {
            return get(socket, path);
        } catch (IOException closed) {
            return closed.toString();
        }
    }

    @Test
    void L14_L15_aNodeKeepsItsPortsAndItsOwnPagesInEveryRole() throws Exception {
        start(config -> config);
        aFollowerAnswersItsOwnPagesAndForwardsTheRest();
        for (String node : cluster.members().keySet()) {
            aPollWaitsUntilItsClientLeaves(node);
        }
        // A follower that kept the old CA would refuse the new certificate of the leader.
        pki = new TestPki(folder);
        pki.serve(pki.issue("second"));
        for (String node : cluster.members().keySet()) {
            WAIT.untilAsserted(() -> assertThat(page(node, "/health/ready")).contains(" 200 "));
        }

        try (Socket atB = connect("b");
                Socket atC = connect("c");
                Socket waiter = connect("b")) {
            String lock = "{\"name\":\"x\",\"ttl_seconds\":600,\"wait_seconds\":25}";
            String json = LOGIN + "Content-Type: application/json\r\nContent-Length: " + lock.length() + "\r\n";
            assertThat(send(waiter, head("PUT " + REQUESTS + "holder", json) + lock))
                    .contains(" 200 ");
            waiter.getOutputStream().write((head("PUT " + REQUESTS + "waiter", json) + lock).getBytes(ISO_8859_1));
            WAIT.untilAsserted(() -> assertThat(page("a", REQUESTS + "waiter")).contains(" 429 "));
            assertThat(get(atB, "/node/ready") + get(atC, "/node/ready")).contains("ready");
            changeLeaderWhileProbing();
            assertThat(send(waiter, "")).contains(" 503 ");
            // One of these connections now ends at the leader.
            assertThat(get(atB, "/node/metrics")).contains("node=\"b\"");
            assertThat(get(atC, "/node/metrics")).contains("node=\"c\"");
            assertThat(get(atB, REQUESTS + "holder")).contains(" 200 ");
            assertThat(get(atC, REQUESTS + "holder")).contains(" 200 ");
        }

        cluster.stop("c");
        WAIT.untilAsserted(() -> assertThat(page("b", "/node/ready")).contains(" 503 "));
        WAIT.untilAsserted(() -> assertThat(page("b", "/node/metrics")).contains("claviger_node_ready{node=\"b\"} 0"));
    }

    private void aPollWaitsUntilItsClientLeaves(String node) throws IOException {
        String changes = "/api/v1/changes?of=records&name=quiet";
        try (Socket socket = connect(node)) {
            Matcher position = Pattern.compile("\"position\":\"(\\d+)").matcher(get(socket, changes));
            assertThat(position.find()).isTrue();
            String next = changes + "&after=" + position.group(1) + "&wait=";
            long begun = System.nanoTime();
            assertThat(get(socket, next + "0.1") + get(socket, next + "0.1")).contains("\"changes\":[]");
            assertThat(Duration.ofNanos(System.nanoTime() - begun)).isGreaterThan(Duration.ofMillis(150));

            socket.setSoTimeout(25_000);
            socket.getOutputStream().write(head("GET " + next + "30", LOGIN).getBytes(ISO_8859_1));
            socket.shutdownOutput();
            assertThat(readUntil(socket.getInputStream(), "\r\n")).contains(" 200 ");
        }
    }

    private void changeLeaderWhileProbing() throws Exception {
        List<FrontAddress> ports = Stream.of("b", "c")
                .flatMap(node -> cluster.node(node).server().fronts().stream())
                .toList();
        FutureTask<Boolean> change = new FutureTask<>(() -> {
            cluster.stop("a");
            WAIT.untilAsserted(() -> assertThat(page("b", "/health/ready")).contains(" 200 "));
            WAIT.untilAsserted(() -> assertThat(page("c", "/health/ready")).contains(" 200 "));
            return true;
        });
        new Thread(change).start();
        await().forever().pollInterval(Duration.ofMillis(10)).until(() -> {
            ports.forEach(port -> new RawSocket(port.address()).close());
            return change.isDone();
        });
        change.get();
    }

    private void aFollowerAnswersItsOwnPagesAndForwardsTheRest() throws IOException {
        String record = "/api/v1/record?key=k";
        String value = "0123456789abcdef".repeat(4_000);
        try (Socket socket = connect("c")) {
            assertThat(send(socket, head("GET /metrics", ""))).contains(" 401 ");
            assertThat(send(socket, head("GET /node/metrics", ""))).contains(" 401 ");
            assertThat(send(socket, head("PUT " + record, LOGIN + "Expect: 100-continue\r\nContent-Length: 64000\r\n")))
                    .contains(" 100 ");
            assertThat(send(socket, value)).contains(" 204 ");
            assertThat(get(socket, "/node/metrics"))
                    .contains("node=\"c\",role=\"follower\"} 1", "\"server\"", "\"node_ca\"");
            assertThat(send(socket, head("HEAD " + record, LOGIN))).contains(" 200 ");
            RestClient client = new RestClient(URI.create("https://localhost:" + httpPort("c")), pki.client(null))
                    .authorization("Bearer " + PASSWORD);
            assertThat(client.send("GET", record, "").body()).isEqualTo(value);
            String chunked =
                    head("PUT " + record, LOGIN + "Transfer-Encoding: chunked\r\n") + "2\r\nab\r\n1\r\nc\r\n0\r\n\r\n";
            assertThat(send(socket, chunked + head("GET /health/live", "") + head("GET " + record, LOGIN)))
                    .contains(" 204 ");
            assertThat(send(socket, "")).endsWith("{\"status\": \"live\"}");
            assertThat(send(socket, "")).endsWith("\r\nabc");
            assertThat(send(socket, head("PUT " + record, "Expect: 100-continue\r\nContent-Length: 9\r\n")))
                    .contains(" 401 ", "Connection: close");
        }
    }

    @Test
    void nodesBehindNatServeTheirClientsThroughThePortsForNodes() throws Exception {
        start(config -> config.withListen(publish(config.address())));
        aFollowerAnswersItsOwnPagesAndForwardsTheRest();
        try (Socket text = pki.connect(null, cluster.textPort("c"))) {
            text.getOutputStream().write((".auth,password:" + PASSWORD + "\nlock,name:x\n").getBytes(ISO_8859_1));
            assertThat(new String(text.getInputStream().readNBytes(6), ISO_8859_1))
                    .isEqualTo("ok\nok\n");
        }
    }

    /** Forwards a port, as the host of a container does. Returns the address behind it. */
    private ServerAddress publish(ServerAddress outer) {
        try {
            ServerAddress inner = new ServerAddress("127.0.0.1", FreePorts.next());
            ServerSocket published = new ServerSocket(outer.port(), 50, InetAddress.getByName(outer.host()));
            ExecutorService threads = Executors.newCachedThreadPool();
            others.add(published);
            others.add(threads::shutdown);
            var unused = threads.submit(() -> {
                while (true) {
                    Socket from = published.accept();
                    var unusedEnd = threads.submit(() -> pass(from, inner, threads));
                }
            });
            return inner;
        } catch (IOException failed) {
            throw new UncheckedIOException(failed);
        }
    }

    private static long pass(Socket from, ServerAddress inner, ExecutorService threads) throws IOException {
        try (from;
                Socket to = new Socket(inner.host(), inner.port())) {
            var unused = threads.submit(() -> {
                try (to) {
                    return from.getInputStream().transferTo(to.getOutputStream());
                }
            });
            return to.getInputStream().transferTo(from.getOutputStream());
        }
    }
}
