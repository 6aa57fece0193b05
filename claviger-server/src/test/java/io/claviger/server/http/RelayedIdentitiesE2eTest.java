package io.claviger.server.http;

import static io.claviger.server.AccessServer.identity;
import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.ServerAddress;
import io.claviger.fixtures.pki.TestPki;
import io.claviger.server.AccessServer;
import io.claviger.server.ClusterConfig;
import io.claviger.server.ServerConfig;
import io.claviger.server.http.route.ApiResponse;
import io.claviger.server.security.Security;
import io.claviger.server.security.TrustedProxies;
import io.claviger.testkit.internal.FreePorts;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Sends requests with identities to a follower, before and after a change of the leader, and without a leader. */
@Tag("full")
class RelayedIdentitiesE2eTest {
    /** Each certificate of {@link TestPki} has the DNS name localhost. */
    private static final String BILLING = identity("billing", "billing/*=lock") + "  certificates: [localhost]\n";

    private final List<AccessServer> nodes = new ArrayList<>();

    @AfterEach
    void stop() {
        nodes.forEach(AccessServer::close);
    }

    @Test
    void S14_aFollowerKeepsTheIdentityOfAPasswordAndOfACertificate(@TempDir Path folder) throws Exception {
        TestPki pki = new TestPki(folder);
        TestPki foreign = new TestPki(Files.createDirectory(folder.resolve("foreign")));
        Path both = pki.write("both.pem", Files.readString(pki.authority()) + Files.readString(foreign.authority()));
        start(folder, pki.serve(pki.issue("server")), both);
        URI follower = URI.create("https://localhost:" + nodes.get(2).http().getPort());
        RestClient billing = new RestClient(follower, pki.client(pki.issue("billing")));
        RestClient ops = new RestClient(follower, pki.client(pki.issue("billing")))
                .authorization("Bearer " + AccessServer.password("ops"));

        await(ops, "/api/v1/server", 200, "\"leads\":true");
        String request = "/api/v1/requests/a-request-of-the-test";
        String lock = "{\"name\":\"secret-a\",\"ttl_seconds\":600}";
        assertThat(ops.send("PUT", request, lock, "Content-Type", ApiResponse.JSON, "X-Forwarded-For", "192.0.2.7")
                        .statusCode())
                .isEqualTo(200);
        checkRoles(billing, ops);
        RestClient writer = new RestClient(follower, pki.client(pki.issue("billing")))
                .authorization("Bearer " + AccessServer.password("ops"));
        assertThat(writer.send("PUT", "/api/v1/record?key=k", "v").statusCode())
                .as("the first call of a connection")
                .isEqualTo(204);
        RestClient stranger = new RestClient(follower, pki.client(foreign.issue("billing")));
        assertThat(stranger.send("GET", "/health/live", "").statusCode()).isEqualTo(200);
        assertThat(stranger.send("GET", "/api/v1/identity", "").statusCode())
                .as("the leader's client CA decides")
                .isEqualTo(503);

        String leader = RestClient.json(ops.send("GET", "/api/v1/server", "")).getAsJsonArray("nodes").asList().stream()
                .filter(node -> node.getAsJsonObject().get("leads").getAsBoolean())
                .map(node -> node.getAsJsonObject().get("name").getAsString())
                .findAny()
                .orElseThrow();
        assertThat(leader).as("the first node founds the cluster").isEqualTo("a");
        nodes.remove(0).close();
        await(ops, "/api/v1/server", 200, "\"answers\":false");
        await(billing, "/api/v1/identity", 200, "billing");
        checkRoles(billing, ops);

        nodes.remove(0).close();
        await(ops, "/api/v1/locks", 503, "\"nodes\":[{");
        await(billing, "/api/v1/locks", 503, "\"nodes\":[]");
    }

    private static void checkRoles(RestClient billing, RestClient ops) {
        assertThat(ops.send("GET", "/api/v1/locks", "").body()).contains("secret-a", "HTTP client at 192.0.2.7");
        assertThat(billing.send("GET", "/api/v1/locks", "").body())
                .contains("\"total\":0")
                .doesNotContain("secret-");
        String[] ofProxies = {"X-Forwarded-User", "ops", "X-Forwarded-Client-Cert", "DNS=ops", "Forwarded", "for=ops"};
        assertThat(billing.send("GET", "/metrics", "", ofProxies).body()).contains("billing may not read the metrics");
        assertThat(billing.send("PUT", "/api/v1/record?key=a", "x".repeat(300_000), "Authorization", "Bearer wrong")
                        .statusCode())
                .as("a wrong password does not fall through to the certificate")
                .isEqualTo(401);
        billing.open();
        assertThat(billing.post("/v1/lock", "{\"name\":\"secret-a\"}").statusCode())
                .isEqualTo(403);
        billing.unlock("billing/a", billing.lock("billing/a"));
    }

    private void start(Path folder, TestPki pki, Path clientCaOfC) throws IOException {
        Map<String, ServerAddress> members = new TreeMap<>();
        for (String name : List.of("a", "b", "c")) {
            members.put(name, new ServerAddress("127.0.0.1", FreePorts.next()));
        }
        for (String name : members.keySet()) {
            Path own = Files.createDirectory(folder.resolve(name));
            nodes.add(new AccessServer(
                    own,
                    Security.builder()
                            .trustedProxies(TrustedProxies.parse("localhost"))
                            .tls(pki.certificate(), pki.key())
                            .clientCa(name.equals("c") ? clientCaOfC : pki.authority()),
                    config -> config.grpcPort(ServerConfig.OFF)
                            .dataDirectory(own.resolve("data"))
                            .cluster(new ClusterConfig(name, members, Optional.empty())),
                    BILLING,
                    identity("ops", "*=admin")));
        }
    }

    /** Repeats a request until it gets an answer. A node closes its connections when the leader changes. */
    private static void await(RestClient client, String path, int status, String text) throws InterruptedException {
        long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(60);
        while (true) {
            String last;
            try {
                HttpResponse<String> response = client.send("GET", path, "");
                if (response.statusCode() == status && response.body().contains(text)) {
                    return;
                }
                last = response.statusCode() + " " + response.body();
            } catch (UncheckedIOException closed) {
                last = closed.toString();
            }
            assertThat(deadline - System.nanoTime()).as(last).isPositive();
            Thread.sleep(100);
        }
    }
}
