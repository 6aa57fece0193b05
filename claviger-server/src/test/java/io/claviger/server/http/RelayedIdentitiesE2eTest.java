package io.claviger.server.http;

import static io.claviger.fixtures.Await.await;
import static io.claviger.fixtures.server.Identities.identity;
import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.fixtures.pki.TestPki;
import io.claviger.fixtures.server.Identities;
import io.claviger.fixtures.server.TestCluster;
import io.claviger.server.http.route.ApiResponse;
import io.claviger.server.security.Security;
import io.claviger.server.security.TrustedProxies;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Sends requests with identities to a follower, before and after a change of the leader, and without a leader. */
@Tag("full")
class RelayedIdentitiesE2eTest {
    /** Each certificate of {@link TestPki} has the DNS name localhost. */
    private static final String BILLING = identity("billing", "billing/*=lock") + "  certificates: [localhost]\n";

    private static final ConditionFactory WAIT = await().pollInterval(Duration.ofMillis(100));

    private final Path folder;
    private final TestCluster cluster;

    RelayedIdentitiesE2eTest(@TempDir Path folder) {
        this.folder = folder;
        cluster = TestCluster.of(3, folder);
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    @Test
    void S14_aFollowerKeepsTheIdentityOfAPasswordAndOfACertificate() throws Exception {
        TestPki pki = new TestPki(folder);
        TestPki foreign = new TestPki(Files.createDirectory(folder.resolve("foreign")));
        Path both = pki.write("both.pem", Files.readString(pki.authority()) + Files.readString(foreign.authority()));
        start(pki.serve(pki.issue("server")), both);
        URI follower =
                URI.create("https://localhost:" + cluster.node("c").http().getPort());
        RestClient billing = new RestClient(follower, pki.client(pki.issue("billing")));
        RestClient ops = new RestClient(follower, pki.client(pki.issue("billing")))
                .authorization("Bearer " + Identities.password("ops"));

        WAIT.untilAsserted(
                () -> assertThat(get(ops, "/api/v1/server")).startsWith("200 ").contains("\"leads\":true"));
        String request = "/api/v1/requests/a-request-of-the-test";
        String lock = "{\"name\":\"secret-a\",\"ttl_seconds\":600}";
        assertThat(ops.send("PUT", request, lock, "Content-Type", ApiResponse.JSON, "X-Forwarded-For", "192.0.2.7")
                        .statusCode())
                .isEqualTo(200);
        checkRoles(billing, ops);
        RestClient writer = new RestClient(follower, pki.client(pki.issue("billing")))
                .authorization("Bearer " + Identities.password("ops"));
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
        cluster.stop("a");
        WAIT.untilAsserted(
                () -> assertThat(get(ops, "/api/v1/server")).startsWith("200 ").contains("\"answers\":false"));
        WAIT.untilAsserted(() ->
                assertThat(get(billing, "/api/v1/identity")).startsWith("200 ").contains("billing"));
        checkRoles(billing, ops);

        cluster.stop("b");
        WAIT.untilAsserted(
                () -> assertThat(get(ops, "/api/v1/locks")).startsWith("503 ").contains("\"nodes\":[{"));
        WAIT.untilAsserted(() ->
                assertThat(get(billing, "/api/v1/locks")).startsWith("503 ").contains("\"nodes\":[]"));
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

    private void start(TestPki pki, Path clientCaOfC) {
        Path access = pki.write("access.yaml", BILLING + identity("ops", "*=admin"));
        cluster.config((name, config) -> config.httpPort(0)
                        .security(Security.builder()
                                .trustedProxies(TrustedProxies.parse("localhost"))
                                .tls(pki.certificate(), pki.key())
                                .clientCa(name.equals("c") ? clientCaOfC : pki.authority())
                                .accessFile(access)
                                .build()))
                .start();
    }

    /** Returns the status and the body, or the failure. A node closes its connections when the leader changes. */
    private static String get(RestClient client, String path) {
        try {
            HttpResponse<String> response = client.send("GET", path, "");
            return response.statusCode() + " " + response.body();
        } catch (UncheckedIOException closed) {
            return closed.toString();
        }
    }
}
