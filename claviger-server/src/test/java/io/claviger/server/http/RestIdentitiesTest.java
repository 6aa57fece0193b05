package io.claviger.server.http;

import static io.claviger.fixtures.Await.await;
import static io.claviger.fixtures.server.Identities.identity;
import static io.claviger.fixtures.server.Identities.password;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import io.claviger.fixtures.RawSocket;
import io.claviger.fixtures.server.TestServer;
import io.claviger.server.security.Security;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests LDLM's REST API and the admin API with an access file. */
@Tag("full")
@SuppressWarnings("NullAway.Init") // The server is started before each test.
class RestIdentitiesTest {
    private static final String BILLING = identity("billing", "billing/*=lock");
    private static final String OPS = identity("ops", "*=admin");
    private static final String LOCK_A = "{\"name\":\"billing/a\"}";

    private TestServer server;

    @BeforeEach
    void start(@TempDir Path directory) {
        server = TestServer.builder()
                .http()
                .identities(directory, Security.builder().password("for all"), BILLING, OPS)
                .start();
    }

    @AfterEach
    void stop() {
        server.close();
    }

    private RestClient session(String identity) {
        RestClient client = RouteRow.client(server, identity);
        client.open();
        return client;
    }

    private JsonObject get(String path) {
        return RestClient.json(RouteRow.client(server, "ops").send("GET", "/api/v1/" + path, ""));
    }

    private HttpResponse<String> identify(String authorization) {
        return RouteRow.client(server, RouteRow.STRANGER)
                .authorization(authorization)
                .send("GET", "/api/v1/identity", "");
    }

    private static String basic(String pair) {
        return "Basic " + Base64.getEncoder().encodeToString(pair.getBytes(StandardCharsets.UTF_8));
    }

    @Test
    void eachRequestHasTheIdentityOfItsPassword_whateverItsUserName() {
        String billing = password("billing");
        for (String header : List.of(basic(":" + billing), basic("ops:" + billing), "bearer  " + billing)) {
            assertThat(identify(header).body()).contains("\"name\":\"billing\"", "{\"billing/*\":[\"lock\"]}");
            assertThat(identify("Bearer " + password("ops")).body()).contains("\"name\":\"ops\"");
        }
        assertThat(identify(basic(":for all")).body()).contains("\"name\":\"shared\"");
        for (String header : List.of(basic("ops:"), basic(billing), "Bearer", "Digest " + billing, billing)) {
            assertThat(identify(header).statusCode()).as(header).isEqualTo(401);
        }
    }

    @Test
    void A2_aSessionBelongsToTheIdentityThatOpenedIt() {
        RestClient billing = session("billing");
        String key = billing.lock("billing/a");
        RestClient other = RouteRow.client(server, "ops").cookie(billing.cookie());
        for (HttpResponse<String> response :
                List.of(other.post("/v1/lock", "{\"name\":\"b\"}"), other.send("DELETE", "/session", ""))) {
            assertThat(response.statusCode()).isEqualTo(403);
            assertThat(response.body()).contains("ops may not use the session of another identity");
            assertThat(response.headers().firstValue("Set-Cookie")).isEmpty();
        }
        assertThat(get("locks").get("total").getAsInt()).isEqualTo(1);
        assertThat(billing.unlock("billing/a", key).get("unlocked").getAsBoolean())
                .isTrue();
    }

    @Test
    void A4_aHolderWithoutItsRoleKeepsItsLock_andAWaiterIsRefused() throws Exception {
        RestClient holder = session("billing");
        String key = holder.ask("/v1/lock", "{\"name\":\"billing/a\",\"lock_timeout_seconds\":600}")
                .get("key")
                .getAsString();
        RestClient waiter = session("billing");
        CompletableFuture<HttpResponse<String>> waiting = CompletableFuture.supplyAsync(
                () -> waiter.post("/v1/lock", "{\"name\":\"billing/a\",\"wait_timeout_seconds\":0}"));
        await().until(() -> get("overview").get("waiters").getAsInt() == 1);
        server.changeIdentities(identity("billing", "other=lock"), OPS);
        assertThat(waiting.get(30, TimeUnit.SECONDS).statusCode()).isEqualTo(403);
        assertThat(holder.post("/v1/lock", "{\"name\":\"billing/b\"}").statusCode())
                .isEqualTo(403);
        String renewal = "{\"name\":\"billing/a\",\"key\":\"" + key + "\",\"lock_timeout_seconds\":600}";
        assertThat(holder.ask("/v1/renew", renewal).get("locked").getAsBoolean())
                .isTrue();
        assertThat(holder.unlock("billing/a", key).get("unlocked").getAsBoolean())
                .isTrue();
    }

    @Test
    void A3_aSessionGoesOnWithANewPassword_andTheRemovedOneIsRefused() throws IOException {
        RestClient billing = session("billing");
        String key = billing.lock("billing/a");
        server.changeIdentities(identity("next", "billing/*=lock").replace("next:", "billing:"), OPS);
        try (RawSocket fresh = new RawSocket(server.http())) {
            fresh.send("GET /api/v1/identity HTTP/1.1\r\nHost: localhost\r\nAuthorization: Bearer "
                    + password("billing") + "\r\n\r\n");
            assertThat(fresh.response().status()).isEqualTo(401);
        }
        billing.authorization("Bearer " + password("next")).lock("billing/b");
        assertThat(billing.unlock("billing/a", key).get("unlocked").getAsBoolean())
                .isTrue();
    }

    @Test
    void A5_anIdentityAtItsLimitsGets429_andCanStillRelease() {
        server.changeIdentities(BILLING + "  limits: {sessions: 1, claims: 1}\n", OPS);
        RestClient billing = session("billing");
        String key = billing.lock("billing/b");
        HttpResponse<String> second = session("billing").post("/v1/lock", LOCK_A);
        assertThat(second.statusCode()).isEqualTo(429);
        assertThat(second.body()).contains("billing has reached its limit (sessions: 1)");
        HttpResponse<String> refused = billing.post("/v1/lock", LOCK_A);
        assertThat(refused.statusCode()).isEqualTo(429);
        assertThat(refused.body()).contains("(claims: 1)");
        billing.unlock("billing/b", key);
        billing.lock("billing/a");
        billing.send("DELETE", "/session", "");
        session("billing").lock("billing/a");
    }

    @Test
    void theHistoryNamesTheIdentitiesOfHoldersRefusalsAndUnlocks() {
        RestClient billing = session("billing");
        String key = billing.lock("billing/a");
        JsonObject holder = get("lock?name=billing/a")
                .getAsJsonObject("lock")
                .getAsJsonArray("holders")
                .get(0)
                .getAsJsonObject();
        assertThat(holder.get("client").toString())
                .contains("\"identity\":\"billing\"", "\"program\":\"LDLM REST client\"", "\"host\":\"127.0.0.1\"");
        String unlock = "/api/v1/unlock?name=billing/a&token=" + holder.get("token");
        assertThat(billing.post(unlock, "").statusCode()).isEqualTo(403);
        assertThat(RouteRow.client(server, "ops").post(unlock, "").body()).isEqualTo("{\"holders\":1}");
        billing.unlock("billing/a", key);
        assertThat(get("events").toString())
                .contains("billing may not unlock 'billing/a'", "by ops: the console at 127.0.0.1");
        assertThat(billing.send("GET", "/api/v1/lock?name=billing/a", "").body())
                .contains("\"events\":[]", "\"may_read_history\":false", "\"may_unlock\":false");
    }
}
