package io.claviger.server.http;

import static io.claviger.fixtures.Await.await;
import static io.claviger.server.text.TextClients.tryByText;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import io.claviger.fixtures.RawSocket;
import io.claviger.fixtures.server.TestServer;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.time.Instant;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests each answer in the tables of LDLM's REST API. */
class RestTableE2eTest {
    private static final String NO_COOKIE =
            "{\"error\": \"session cookie not found. create a new session at /session\"}";
    private static final String BAD_COOKIE =
            "{\"error\": \"session cookie invalid or expired. create a new session at /session\"}";

    @SuppressWarnings("NullAway.Init") // Set before all tests.
    private static TestServer server;

    @BeforeAll
    static void start() {
        server = TestServer.builder().http().withoutConsole().start();
    }

    @AfterAll
    static void stop() {
        server.close();
    }

    private static void assertBody(HttpResponse<String> response, int status, String type, String json) {
        assertThat(response.statusCode()).isEqualTo(status);
        assertThat(response.headers().firstValue("content-type").map(value -> value.replace(" ", "")))
                .hasValue(type);
        assertThat(JsonParser.parseString(response.body())).isEqualTo(JsonParser.parseString(json));
    }

    private static void assertJson(HttpResponse<String> response, int status, String json) {
        assertBody(response, status, "application/json", json);
    }

    /** Returns the parts of the cookie. The first part is its name and value. */
    private static List<String> cookie(HttpResponse<String> response) {
        assertThat(response.headers().allValues("set-cookie")).hasSize(1);
        return Arrays.asList(response.headers().allValues("set-cookie").get(0).split("; ", -1));
    }

    private static void assertRefreshed(RestClient client, HttpResponse<String> response) {
        List<String> cookie = cookie(response);
        assertThat(cookie.get(0)).isEqualTo(client.cookie());
        assertThat(cookie).contains("Path=/", "HttpOnly", "SameSite=Strict").doesNotContain("Secure");
        String expires = cookie.stream()
                .filter(part -> part.startsWith("Expires="))
                .findFirst()
                .orElseThrow();
        Instant end = ZonedDateTime.parse(expires.substring(8), DateTimeFormatter.RFC_1123_DATE_TIME)
                .toInstant();
        Instant expected = Instant.now().plus(Duration.ofMinutes(10));
        assertThat(end).isBetween(expected.minusSeconds(20), expected.plusSeconds(1));
    }

    @Test
    void aSessionIsCreated() {
        RestClient client = new RestClient(server.httpUri());
        HttpResponse<String> response = client.open();
        assertThat(response.statusCode()).isEqualTo(201);
        assertThat(RestClient.json(response).get("session_id").getAsString()).matches("[0-9a-f]{32}");
        assertRefreshed(client, response);
    }

    @Test
    void queryAndBodyOfSessionAreIgnored() {
        assertThat(new RestClient(server.httpUri())
                        .post("/session?name=x", "nonsense")
                        .statusCode())
                .isEqualTo(201);
    }

    @Test
    void aSessionIsDestroyed() {
        RestClient client = RestClient.session(server);
        client.lock("of-the-destroyed");
        HttpResponse<String> response = client.send("DELETE", "/session", "");
        assertJson(response, 200, "{\"session_id\": \"\"}");
        assertThat(cookie(response)).containsExactly("ldlm-session=", "Path=/", "HttpOnly", "SameSite=Strict");
        // This must work at once, because the answer comes after the release.
        assertThat(tryByText(server, "of-the-destroyed")).isEqualTo("ok");
        assertJson(client.post("/v1/lock", "{}"), 401, BAD_COOKIE);
    }

    @Test
    void anUnknownSessionCannotBeDestroyed() {
        HttpResponse<String> response = new RestClient(server.httpUri())
                .cookie("ldlm-session=0123456789abcdef")
                .send("DELETE", "/session", "");
        assertBody(response, 409, "text/plain;charset=utf-8", "{\"error\": \"session not found\"}");
        assertThat(response.headers().allValues("set-cookie")).isEmpty();
    }

    @Test
    void theSecondOfTwoDeletionsFindsNothing() {
        RestClient client = RestClient.session(server);
        assertThat(client.send("DELETE", "/session", "").statusCode()).isEqualTo(200);
        assertThat(client.send("DELETE", "/session", "").statusCode()).isEqualTo(409);
    }

    @ParameterizedTest
    @CsvSource({
        "DELETE,/session",
        "GET,/session",
        "POST,/session/",
        "POST,/v1/lock",
        "GET,/v1/lock",
        "POST,/openapi.json",
        "GET,/",
        "GET,/no/such/path",
        "OPTIONS,/v1/lock"
    })
    void withoutACookieNothingIsTold(String method, String path) {
        HttpResponse<String> response = new RestClient(server.httpUri()).send(method, path, "");
        assertJson(response, 401, NO_COOKIE);
        assertThat(response.headers().allValues("set-cookie")).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"GET,/session", "POST,/v1/lock", "POST,/v1/unlock", "GET,/nowhere", "PUT,/v1/renew"})
    void anUnknownCookieIsRefused(String method, String path) {
        RestClient client = new RestClient(server.httpUri()).cookie("ldlm-session=00000000000000000000000000000000");
        assertJson(client.send(method, path, ""), 401, BAD_COOKIE);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "/",
                "/session/",
                "/v1",
                "/v1/lock/",
                "/v1/Lock",
                "/v1/lock;x=1",
                "/v1//lock",
                "/v1%2flock",
                "/v1/trylock",
                "/nowhere"
            })
    void anUnknownPathIsNotFound(String path) {
        RestClient client = RestClient.session(server);
        HttpResponse<String> response = client.post(path, "{\"name\":\"x\"}");
        assertJson(response, 404, "{\"code\":5, \"message\":\"Not Found\", \"details\":[]}");
        assertRefreshed(client, response);
    }

    @ParameterizedTest
    @CsvSource({
        "GET,/v1/lock,POST",
        "PUT,/v1/unlock,POST",
        "OPTIONS,/v1/renew,POST",
        "DELETE,/v1/refreshlock,POST",
        "BREW,/v1/lock,POST",
        "GET,/session,'DELETE, POST'",
        "POST,/openapi.json,'GET, HEAD'"
    })
    void anotherMethodIsNotAllowed(String method, String path, String allowed) {
        RestClient client = RestClient.session(server);
        HttpResponse<String> response = client.send(method, path, "");
        assertJson(response, 405, "{\"code\":12, \"message\":\"Method Not Allowed\", \"details\":[]}");
        assertThat(response.headers().firstValue("allow")).hasValue(allowed);
        assertRefreshed(client, response);
    }

    @Test
    void aHeaderDoesNotChangeTheMethod() throws Exception {
        RestClient client = RestClient.session(server);
        HttpResponse<String> response = client.send(client.request("POST", "/session", "")
                .header("X-HTTP-Method-Override", "DELETE")
                .build());
        assertThat(response.statusCode()).isEqualTo(201);
        assertThat(client.lock("still there")).isNotEmpty();
    }

    @Test
    void aLockIsLocked() {
        RestClient client = RestClient.session(server);
        HttpResponse<String> response = client.post("/v1/lock", "{\"name\":\"My lock\"}");
        assertThat(response.statusCode()).isEqualTo(200);
        assertRefreshed(client, response);
        JsonObject lock = RestClient.json(response);
        assertThat(lock.keySet()).containsExactlyInAnyOrder("locked", "name", "key", "fencing_token");
        assertThat(lock.get("locked").getAsBoolean()).isTrue();
        assertThat(lock.get("name").getAsString()).isEqualTo("My lock");
        assertThat(lock.get("key").getAsString())
                .matches("[0-9a-f]{8}-[0-9a-f]{4}-4[0-9a-f]{3}-[89ab][0-9a-f]{3}-[0-9a-f]{12}");
        assertThat(lock.getAsJsonPrimitive("fencing_token").isNumber()).isTrue();
        assertThat(lock.get("fencing_token").getAsLong()).isPositive();
    }

    @Test
    void aTakenLockIsNoError() {
        RestClient.session(server).lock("taken");
        HttpResponse<String> response = RestClient.session(server).post("/v1/lock", "{\"name\":\"taken\"}");
        assertJson(response, 200, "{\"locked\":false, \"name\":\"taken\", \"key\":\"\", \"fencing_token\":0}");
        assertThat(tryByText(server, "taken")).isEqualTo("not-granted");
    }

    @ParameterizedTest
    @ValueSource(strings = {"0", "20", "-1", "\"soon\""})
    void aWaitTimeoutIsIgnored(String seconds) {
        RestClient.session(server).lock("busy " + seconds.hashCode());
        HttpResponse<String> response = RestClient.session(server)
                .post(
                        "/v1/lock",
                        "{\"name\":\"busy " + seconds.hashCode() + "\",\"wait_timeout_seconds\":" + seconds + "}");
        assertThat(response.statusCode()).isEqualTo(200);
        JsonObject lock = RestClient.json(response);
        assertThat(lock.get("locked").getAsBoolean()).isFalse();
        assertThat(lock.has("error")).isFalse();
    }

    @Test
    void anotherSessionMayUnlockAndRenew() {
        RestClient holder = RestClient.session(server);
        JsonObject lock = holder.ask("/v1/lock", "{\"name\":\"shared-key\",\"lock_timeout_seconds\":60}");
        String key = lock.get("key").getAsString();
        RestClient other = RestClient.session(server);
        for (String path : List.of("/v1/renew", "/v1/refreshlock")) {
            JsonObject renewed =
                    other.ask(path, "{\"name\":\"shared-key\",\"key\":\"" + key + "\",\"lockTimeoutSeconds\":\"30\"}");
            assertThat(renewed).isEqualTo(lock);
        }
        assertJson(
                other.post("/v1/unlock", "{\"name\":\"shared-key\",\"key\":\"" + key + "\"}"),
                200,
                "{\"unlocked\":true, \"name\":\"shared-key\"}");
        assertThat(tryByText(server, "shared-key")).isEqualTo("ok");
    }

    @Test
    void severalHoldersShareALock() {
        RestClient client = RestClient.session(server);
        for (int i = 0; i < 3; i++) {
            assertThat(client.ask("/v1/lock", "{\"name\":\"three\",\"size\":3}")
                            .get("locked")
                            .getAsBoolean())
                    .isTrue();
        }
        assertThat(client.ask("/v1/lock", "{\"name\":\"three\",\"size\":3}")
                        .get("locked")
                        .getAsBoolean())
                .isFalse();
        JsonObject mismatch = client.ask("/v1/lock", "{\"name\":\"three\"}");
        assertThat(RestClient.errorCode(mismatch)).isEqualTo("LockSizeMismatch");
        assertThat(mismatch.get("key").getAsString()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource(
            quoteCharacter = '`',
            value = {
                "/v1/lock, `{}`, Unknown, lock name cannot be empty",
                "/v1/lock, ``, Unknown, lock name cannot be empty",
                "/v1/lock, `{\"name\":\"e\",\"lock_timeout_seconds\":-1}`, Unknown, lock timeout must be greater than 0",
                "/v1/lock, `{\"name\":\"e\",\"size\":0}`, InvalidLockSize, lock size must be greater than 0",
                "/v1/lock, `{\"name\":\"e\",\"size\":-2}`, InvalidLockSize, lock size must be greater than 0",
                "/v1/unlock, `{}`, LockDoesNotExist, a lock by that name does not exist",
                "/v1/unlock, `{\"name\":\"none\"}`, LockDoesNotExist, a lock by that name does not exist",
                "/v1/renew, `{\"name\":\"e\",\"key\":\"k\"}`, Unknown, lock timeout must be greater than 0",
                "/v1/refreshlock, `{\"name\":\"e\",\"key\":\"k\",\"lock_timeout_seconds\":1}`, "
                        + "LockDoesNotExistOrInvalidKey, lock does not exist or invalid key"
            })
    void anErrorOfLdlmIsAnAnswer(String path, String body, String code, String message) {
        JsonObject response = RestClient.session(server).ask(path, body);
        assertThat(RestClient.errorCode(response)).isEqualTo(code);
        assertThat(RestClient.errorMessage(response)).isEqualTo(message);
    }

    @Test
    void aWrongKeyUnlocksNothing() {
        RestClient client = RestClient.session(server);
        client.lock("guarded");
        JsonObject response = client.unlock("guarded", "wrong");
        assertThat(response.get("unlocked").getAsBoolean()).isFalse();
        assertThat(RestClient.errorCode(response)).isEqualTo("InvalidLockKey");
        assertThat(RestClient.errorMessage(response)).isEqualTo("invalid lock key");
    }

    @Test
    void aLockThatRanOutIsLost() {
        RestClient client = RestClient.session(server);
        String key = client.ask("/v1/lock", "{\"name\":\"short\",\"lock_timeout_seconds\":1}")
                .get("key")
                .getAsString();
        RestClient next = RestClient.session(server);
        await("the lock to run out")
                .until(() -> next.ask("/v1/lock", "{\"name\":\"short\"}")
                        .get("locked")
                        .getAsBoolean());
        assertThat(RestClient.errorCode(client.unlock("short", key))).isEqualTo("InvalidLockKey");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "{",
                "[]",
                "null",
                "1",
                "{\"name\":1}",
                "{\"size\":\"x\"}",
                "{\"size\":1.5}",
                "{\"size\":2147483648}"
            })
    void aBodyThatIsNoneIsABadRequest(String body) {
        RestClient client = RestClient.session(server);
        HttpResponse<String> response = client.post("/v1/lock", body);
        assertThat(response.statusCode()).isEqualTo(400);
        assertThat(response.headers().firstValue("content-type")).hasValue("application/json");
        JsonObject json = RestClient.json(response);
        assertThat(json.keySet()).containsExactlyInAnyOrder("code", "message", "details");
        assertThat(json.get("code").getAsInt()).isEqualTo(3);
        assertThat(json.getAsJsonArray("details")).isEmpty();
        assertRefreshed(client, response);
    }

    @Test
    void theContentTypeDoesNotMatter() throws Exception {
        RestClient client = RestClient.session(server);
        HttpResponse<String> response = client.send(client.request("POST", "/v1/lock", "{\"name\":\"by form\"}")
                .header("Content-Type", "application/x-www-form-urlencoded")
                .build());
        assertThat(RestClient.json(response).get("locked").getAsBoolean()).isTrue();
    }

    @Test
    void theFirstCookieCounts() {
        RestClient client = RestClient.session(server);
        client.cookie("other=1; " + client.cookie() + "; ldlm-session=wrong");
        assertThat(client.lock("by the first")).isNotEmpty();
    }

    @Test
    void aCookieMayBeQuoted() {
        RestClient client = RestClient.session(server);
        client.cookie(client.cookie().replace("=", "=\"") + "\"");
        assertThat(client.lock("by the quoted")).isNotEmpty();
    }

    @Test
    void cookiesOfOthersDoNotMatter() {
        RestClient client = RestClient.session(server);
        client.cookie("a={\"b\":[1, 2]}; =c; d; e=f g; " + client.cookie());
        assertThat(client.lock("among others")).isNotEmpty();
    }

    /** Java's own client requests HTTP/2 in this way, and some proxies remove the header {@code Connection}. */
    @ParameterizedTest
    @ValueSource(strings = {"", "Connection: Upgrade, HTTP2-Settings\r\n"})
    void anUpgradeIsIgnored(String connection) {
        try (RawSocket raw = new RawSocket(server.http())) {
            raw.send("GET /openapi.json HTTP/1.1\r\nHost: localhost\r\nUpgrade: h2c\r\n" + connection
                    + "HTTP2-Settings: AAEAAEAAAAIAAAAB\r\n\r\n");
            assertThat(raw.response().status()).isEqualTo(200);
        }
    }

    @Test
    void namesAreEchoedWhateverTheyHave() {
        RestClient client = RestClient.session(server);
        String name = "\"\\\u0001\n\u007f\u00e9\u2028\ud83d\udd12</script>";
        JsonObject request = new JsonObject();
        request.addProperty("name", name);
        assertThat(client.ask("/v1/lock", request.toString()).get("name").getAsString())
                .isEqualTo(name);
    }

    @Test
    void theLongestNameFitsHoweverItIsWritten() {
        RestClient client = RestClient.session(server);
        String escaped = "\\u00e9".repeat(65_536);
        JsonObject response = client.ask("/v1/lock", "{\"name\":\"" + escaped + "\"}");
        assertThat(response.get("locked").getAsBoolean()).isTrue();
        assertThat(response.get("name").getAsString()).hasSize(65_536);
        JsonObject tooLong = client.ask("/v1/lock", "{\"name\":\"" + "x".repeat(65_537) + "\"}");
        assertThat(RestClient.errorMessage(tooLong)).isEqualTo("a lock name has at most 65536 characters");
    }

    @Test
    void theDescriptionNeedsNoSession() {
        HttpResponse<String> response = new RestClient(server.httpUri()).send("GET", "/openapi.json", "");
        assertThat(response.statusCode()).isEqualTo(200);
        assertThat(response.headers().firstValue("content-type")).hasValue("application/json");
        JsonObject description = RestClient.json(response);
        assertThat(description.get("openapi").getAsString()).startsWith("3.1");
        assertThat(description.getAsJsonObject("info").get("version").getAsString())
                .matches("\\d+\\.\\d+.*");
        assertThat(description.getAsJsonObject("paths").keySet())
                .containsExactlyInAnyOrder(
                        "/session", "/v1/lock", "/v1/unlock", "/v1/renew", "/v1/refreshlock", "/openapi.json");
        HttpResponse<String> head = new RestClient(server.httpUri()).send("HEAD", "/openapi.json", "");
        assertThat(head.statusCode()).isEqualTo(200);
        assertThat(head.body()).isEmpty();
        assertThat(head.headers().firstValue("content-type")).hasValue("application/json");
    }
}
