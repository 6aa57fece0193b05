package io.claviger.server.http;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import io.claviger.engine.Command;
import io.claviger.engine.Command.Waiting;
import io.claviger.engine.Origin;
import io.claviger.engine.OwnerKey;
import io.claviger.fixtures.RawSocket;
import io.claviger.fixtures.server.TestConnection;
import io.claviger.fixtures.server.TestServer;
import io.claviger.server.security.Security;
import io.claviger.wire.Request;
import java.net.URLEncoder;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.StreamSupport;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the admin API, the files of the console, metrics and health of a real server. */
class AdminApiE2eTest {
    private final List<AutoCloseable> open = new ArrayList<>();
    private TestServer server = TestServer.builder().allPorts().start();

    @AfterEach
    void close() throws Exception {
        for (AutoCloseable connection : open) {
            connection.close();
        }
        server.close();
    }

    private TestConnection connect(String label) {
        TestConnection client = new TestConnection(server.text());
        client.send(new Request.Open("", 0, label));
        client.next();
        open.add(client);
        return client;
    }

    private static void acquire(TestConnection client, String name, long key) {
        client.apply(new Command.Acquire(Origin.NONE, name, new OwnerKey(0, key), 1, 1, 0, Waiting.QUEUE));
    }

    private HttpResponse<String> send(String method, String path) {
        return new RestClient(server.httpUri()).send(method, path, "");
    }

    private JsonObject get(String path) {
        HttpResponse<String> response = send("GET", path);
        assertThat(response.statusCode()).as(response.body()).isEqualTo(200);
        return RestClient.json(response);
    }

    private static List<String> names(JsonArray objects) {
        return StreamSupport.stream(objects.spliterator(), false)
                .map(object -> object.getAsJsonObject().get("name").getAsString())
                .toList();
    }

    @Test
    void theOverviewShowsWhoBlocksWhom() {
        TestConnection first = connect("ada@db1 pid 4711 claviger run flyway");
        TestConnection second = connect("rails");
        acquire(first, "db/migrate", 1);
        acquire(first, "free", 2);
        acquire(second, "db/migrate", 3);
        JsonObject overview = get("/api/v1/overview");
        assertThat(overview.get("waiters").getAsInt()).isEqualTo(1);
        assertThat(overview.get("locks").getAsInt()).isEqualTo(2);
        assertThat(names(overview.getAsJsonArray("contended"))).containsExactly("db/migrate");
        JsonObject lock = overview.getAsJsonArray("contended").get(0).getAsJsonObject();
        JsonObject holder = lock.getAsJsonArray("holders").get(0).getAsJsonObject();
        JsonObject client = holder.getAsJsonObject("client");
        assertThat(client.get("program").getAsString()).isEqualTo("flyway");
        assertThat(client.get("host").getAsString()).isEqualTo("db1");
        assertThat(client.get("user").getAsString()).isEqualTo("ada");
        assertThat(client.get("pid").getAsInt()).isEqualTo(4711);
        JsonObject waiter = lock.getAsJsonArray("waiters").get(0).getAsJsonObject();
        assertThat(waiter.getAsJsonObject("client").get("program").getAsString())
                .isEqualTo("rails");
    }

    @Test
    void locksAreFoundSortedAndShownInPages() {
        TestConnection client = connect("worker on host");
        for (int i = 0; i < 120; i++) {
            acquire(client, "orders/" + (1_000 + i), i);
        }
        acquire(client, "other", 500);
        acquire(connect("waits"), "other", 501);
        JsonObject first = get("/api/v1/locks");
        assertThat(first.get("total").getAsInt()).isEqualTo(121);
        assertThat(first.get("waited").getAsInt()).isEqualTo(1);
        assertThat(names(first.getAsJsonArray("locks"))).hasSize(50).startsWith("other", "orders/1000");
        JsonObject last = get("/api/v1/locks?q=ORDERS&sort=name&page=3");
        assertThat(last.get("found").getAsInt()).isEqualTo(120);
        assertThat(names(last.getAsJsonArray("locks"))).hasSize(20).endsWith("orders/1119");
        assertThat(names(get("/api/v1/locks?show=waited").getAsJsonArray("locks")))
                .containsExactly("other");
        assertThat(get("/api/v1/locks?page=99999").getAsJsonArray("locks")).isEmpty();
        assertThat(get("/api/v1/locks?q=WORKER+on").get("found").getAsInt()).isEqualTo(121);
    }

    @ParameterizedTest
    @ValueSource(strings = {"<script>alert(1)</script>", "a\u202Efdp.exe", "party/\uD83C\uDF89", "../etc?a=b&c#d", " "})
    void aLockCanHaveAnyName(String name) {
        acquire(connect("a client"), name, 1);
        JsonObject lock = get("/api/v1/lock?name=" + URLEncoder.encode(name, StandardCharsets.UTF_8));
        assertThat(lock.get("in_use").getAsBoolean()).isTrue();
        assertThat(lock.get("name").getAsString()).isEqualTo(name);
    }

    @Test
    void aLockIsTakenBackFromOneHolder() {
        TestConnection holder = connect("ada@db1 pid 4711 job");
        acquire(holder, "a", 1);
        String token = get("/api/v1/lock?name=a")
                .getAsJsonObject("lock")
                .getAsJsonArray("holders")
                .get(0)
                .getAsJsonObject()
                .get("token")
                .getAsString();
        assertThat(RestClient.json(send("POST", "/api/v1/unlock?name=a&token=1"))
                        .get("holders")
                        .getAsInt())
                .isZero();
        assertThat(RestClient.json(send("POST", "/api/v1/unlock?name=a&token=" + token))
                        .get("holders")
                        .getAsInt())
                .isEqualTo(1);
        holder.next();
        holder.apply(new Command.Release(Origin.NONE, new OwnerKey(0, 1)));
        JsonObject free = get("/api/v1/lock?name=a");
        assertThat(free.get("in_use").getAsBoolean()).isFalse();
        JsonObject event = free.getAsJsonArray("events").get(0).getAsJsonObject();
        assertThat(event.get("title").getAsString()).isEqualTo("Revoked");
        assertThat(event.get("detail").getAsString()).isEqualTo("by the console at 127.0.0.1");
    }

    @Test
    void O6_jobsAreListedInPages_withTheirLastRuns() {
        TestConnection client = connect("one");
        String run = "format=1&attempts=2&host=web1&token=7&state=";
        for (int day = 1; day <= 7; day++) {
            put(client, "a/" + (9 - day), run + (day == 7 ? "running" : "failed") + "&started_ms=" + day);
        }
        put(client, "a/foreign", "not a run");
        for (int job = 10; job < 60; job++) {
            put(client, "b" + job + "/v1", run + "succeeded&started_ms=1&duration_ms=1500&status=0");
        }
        JsonObject page = get("/api/v1/jobs");
        assertThat(page.get("more").getAsBoolean()).isTrue();
        assertThat(page.get("complete").getAsBoolean()).isTrue();
        assertThat(page.getAsJsonArray("jobs").get(0).getAsJsonObject().getAsJsonArray("runs"))
                .map(each -> each.getAsJsonObject().get("key").getAsString() + " "
                        + each.getAsJsonObject().get("state").getAsString())
                .containsExactly("2 abandoned", "3 failed", "4 failed", "5 failed", "6 failed");
        assertThat(names(get("/api/v1/jobs?after=b58").getAsJsonArray("jobs"))).containsExactly("b59");
        assertThat(get("/api/v1/jobs?q=b10").toString())
                .contains("\"duration_seconds\":1.5")
                .doesNotContain("b11");
    }

    private static void put(TestConnection client, String nameAndKey, String value) {
        client.apply(new Command.PutRecord(
                Origin.NONE,
                ".claviger/once/" + nameAndKey,
                io.claviger.engine.Bytes.copyOf(value.getBytes(java.nio.charset.StandardCharsets.UTF_8)),
                0,
                Command.ANY_VERSION,
                java.util.Optional.empty()));
    }

    @Test
    void sessionsRecordsAndEventsAreListed() {
        TestConnection one = connect("one");
        TestConnection two = connect("two");
        acquire(one, "a", 1);
        acquire(two, "a", 2);
        JsonObject sessions = get("/api/v1/sessions?waiting=true");
        assertThat(sessions.get("total").getAsInt()).isEqualTo(2);
        assertThat(sessions.getAsJsonArray("sessions")).hasSize(1);
        assertThat(sessions.getAsJsonArray("sessions")
                        .get(0)
                        .getAsJsonObject()
                        .get("waits_for")
                        .toString())
                .isEqualTo("[\"a\"]");
        one.apply(new Command.PutRecord(
                Origin.NONE,
                "jobs/last",
                io.claviger.engine.Bytes.copyOf(new byte[3]),
                0,
                Command.ANY_VERSION,
                java.util.Optional.empty()));
        JsonObject record =
                get("/api/v1/records?q=jobs/").getAsJsonArray("records").get(0).getAsJsonObject();
        assertThat(record.get("key").getAsString()).isEqualTo("jobs/last");
        assertThat(record.get("bytes").getAsInt()).isEqualTo(3);
        assertThat(record.has("value")).isFalse();
        assertThat(get("/api/v1/events").getAsJsonArray("events").toString()).contains("Started");
        assertThat(get("/api/v1/events?problems=true").getAsJsonArray("events")).isEmpty();
        assertThat(get("/api/v1/events?lock=a").getAsJsonArray("events")).isEmpty();
        assertThat(get("/api/v1/server").get("durability").getAsString()).isEqualTo("volatile");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "GET  | /api/v1/locks?page=0       | 400 | page must be a number from 1 to 100000",
                "GET  | /api/v1/locks?sort=colour  | 400 | sort must be one of: name, since, waiters",
                "GET  | /api/v1/lock               | 400 | name is missing",
                "POST | /api/v1/unlock?name=a      | 400 | token is missing",
                "POST | /api/v1/unlock?name=a&token=x | 400 | token must be a whole number",
                "GET  | /api/v1/events?before=-1   | 400 | before must be a whole number",
                "POST | /api/v1/locks              | 405 | Method Not Allowed",
                "GET  | /api/v1/unlock             | 405 | Method Not Allowed",
                "GET  | /api/v1/nothing            | 404 | Not Found",
                "PUT  | /                          | 405 | Method Not Allowed"
            })
    void aWrongRequestIsExplained(String method, String path, int status, String message) {
        HttpResponse<String> response = send(method, path);
        assertThat(response.statusCode()).isEqualTo(status);
        assertThat(response.body()).contains(message);
    }

    @ParameterizedTest
    @ValueSource(strings = {"/", "/console.js", "/state.js", "/console.css", "/preact.js", "/icon.svg"})
    void theConsoleLoadsNothingFromElsewhere(String path) {
        HttpResponse<String> file = send("GET", path);
        assertThat(file.statusCode()).isEqualTo(200);
        assertThat(file.headers().firstValue("Content-Security-Policy").orElseThrow())
                .startsWith("default-src 'none'; script-src 'self'")
                .contains("frame-ancestors 'none'");
        assertThat(file.body()).doesNotContain("src=\"http").doesNotContain("url(http");
        assertThat(file.body().length()).isLessThan(100_000);
    }

    @Test
    void thePageLoadsOnlyFilesThatExist() {
        Matcher file = Pattern.compile("(?:href|src)=\"([^\"]+)\"|from '\\./([^']+)'")
                .matcher(send("GET", "/").body() + send("GET", "/console.js").body());
        Set<String> files = new TreeSet<>();
        while (file.find()) {
            files.add(file.group(1) == null ? file.group(2) : file.group(1));
        }
        assertThat(files)
                .hasSizeGreaterThan(10)
                .allSatisfy(
                        name -> assertThat(send("GET", "/" + name).statusCode()).isEqualTo(200));
    }

    @Test
    void metricsCountGrantsAndNeverNameALock() {
        TestConnection client = connect("client");
        acquire(client, "secret-name", 1);
        client.apply(new Command.Release(Origin.NONE, new OwnerKey(0, 1)));
        acquire(client, "secret-name", 2);
        HttpResponse<String> text = send("GET", "/metrics");
        assertThat(text.headers().firstValue("Content-Type").orElseThrow()).startsWith("text/plain; version=0.0.4");
        assertThat(text.body())
                .contains("claviger_lock_wait_seconds_count 2\n")
                .contains("claviger_lock_hold_seconds_bucket{le=\"1.0\"} 1\n")
                .contains("claviger_grants_ended_total{cause=\"released\"} 1.0\n")
                .contains("claviger_lock_holders 1.0\n")
                .contains("jvm_memory_used_bytes{")
                .doesNotContain("secret-name");
        HttpResponse<String> open = new RestClient(server.httpUri())
                .send("GET", "/metrics", "", "Accept", "application/openmetrics-text;version=1.0.0;q=0.5,*/*;q=0.1");
        assertThat(open.headers().firstValue("Content-Type").orElseThrow()).startsWith("application/openmetrics-text");
        assertThat(open.body()).endsWith("# EOF\n");
    }

    @Test
    void healthNeedsNoPasswordButTheStateDoes() {
        server.close();
        server = TestServer.builder()
                .allPorts()
                .security(Security.builder().password("right").build())
                .start();
        assertThat(send("GET", "/health/live").statusCode()).isEqualTo(200);
        assertThat(send("GET", "/health/serving").statusCode()).isEqualTo(200);
        assertThat(send("GET", "/health/ready").body()).contains("ready");
        assertThat(send("HEAD", "/health/ready").headers().firstValue("Content-Type"))
                .contains("application/json");
        assertThat(send("GET", "/").statusCode()).isEqualTo(200);
        HttpResponse<String> refused = send("GET", "/api/v1/locks");
        assertThat(refused.statusCode()).isEqualTo(401);
        assertThat(refused.headers().firstValue("WWW-Authenticate"))
                .hasValue("Basic realm=\"Restricted\", charset=\"UTF-8\"");
        assertThat(new RestClient(server.httpUri())
                        .send("GET", "/api/v1/locks", "", "X-Requested-With", "claviger-console")
                        .headers()
                        .allValues("WWW-Authenticate"))
                .as("the console asks for the password, not the browser")
                .containsExactly("Bearer realm=\"Restricted\"");
        assertThat(send("GET", "/metrics").statusCode()).isEqualTo(401);
        assertThat(withPassword("wrong").statusCode()).isEqualTo(401);
        HttpResponse<String> events = withPassword("right");
        assertThat(events.statusCode()).isEqualTo(200);
        assertThat(events.body()).contains("wrong or missing password").doesNotContain("\"wrong\"");
    }

    private HttpResponse<String> withPassword(String password) {
        String pair = Base64.getEncoder().encodeToString((":" + password).getBytes(StandardCharsets.UTF_8));
        return new RestClient(server.httpUri()).authorization("Basic " + pair).send("GET", "/api/v1/events", "");
    }

    @ParameterizedTest
    @CsvSource({
        "POST /api/v1/unlock?name=a&token=1, 127.0.0.1, http://evil.example, 403",
        "POST /api/v1/unlock?name=a&token=1, evil.example, http://evil.example, 403",
        "GET /api/v1/locks, evil.example, '', 403",
        "GET /metrics, evil.example, '', 403",
        "GET /api/v1/locks, localhost, '', 200",
    })
    void pagesOfOthersLearnAndChangeNothing(String request, String host, String origin, int status) {
        try (RawSocket raw = new RawSocket(server.http())) {
            String originLine = origin.isEmpty() ? "" : "Origin: " + origin + "\r\n";
            raw.send(request + " HTTP/1.1\r\nHost: " + host + "\r\n" + originLine + "Content-Length: 0\r\n\r\n");
            assertThat(raw.response().status()).isEqualTo(status);
        }
    }

    @Test
    void theIdOfASessionHas16Digits_andIsFoundWithoutItsLeadingZerosToo() {
        // The id of a session follows from the id of its request.
        for (int i = 10; i < 58; i++) {
            new ApiClient(server.httpUri())
                    .put("requests/request-of-the-app-" + i, "{'name':'a','capacity':99,'ttl_seconds':900}");
        }
        List<String> ids = sessionIds("");
        assertThat(ids).hasSize(48).allMatch(id -> id.matches("[0-9a-f]{16}"));
        String padded = Collections.min(ids);
        assertThat(padded).startsWith("0");
        assertThat(get("/api/v1/lock?name=a").toString()).contains(padded);
        assertThat(sessionIds(padded)).containsExactly(padded);
        assertThat(sessionIds(padded.replaceFirst("0+", ""))).containsExactly(padded);
    }

    private List<String> sessionIds(String search) {
        return get("/api/v1/sessions?q=" + search).getAsJsonArray("sessions").asList().stream()
                .map(session -> session.getAsJsonObject().get("id").getAsString())
                .toList();
    }

    @Test
    void theDescriptionHasEveryPathWithItsFields() {
        acquire(connect("client"), "a", 1);
        JsonObject paths = get("/openapi.json").getAsJsonObject("paths");
        Set<String> described = new TreeSet<>();
        paths.keySet().stream()
                .filter(path -> path.matches("/metrics|/(health|node)/.*|/api/v1/(?!requests/|record$|changes$).*"))
                .forEach(described::add);
        assertThat(described).hasSize(20).contains("/api/v1/unlock", "/metrics", "/health/ready", "/health/serving");
        for (String path : described) {
            if (path.startsWith("/api/") && paths.getAsJsonObject(path).has("get")) {
                JsonElement properties = paths.getAsJsonObject(path)
                        .getAsJsonObject("get")
                        .getAsJsonObject("responses")
                        .getAsJsonObject("200")
                        .getAsJsonObject("content")
                        .getAsJsonObject("application/json")
                        .getAsJsonObject("schema")
                        .get("properties");
                assertThat(properties.getAsJsonObject().keySet())
                        .as(path)
                        .containsAll(get(path + "?name=a").keySet());
            }
        }
    }

    @Test
    void aServerWithoutTheConsoleHasNoneOfThis() {
        server.close();
        server = TestServer.builder().allPorts().withoutConsole().start();
        for (String path : List.of("/", "/metrics", "/health/live", "/api/v1/locks")) {
            assertThat(send("GET", path).statusCode()).as(path).isEqualTo(401);
        }
        assertThat(get("/openapi.json").getAsJsonObject("paths").has("/metrics"))
                .isFalse();
    }

    @Test
    void aPageOfLongNamesArrivesWhole_alsoForManyAtOnce() {
        TestConnection client = connect("test");
        List<String> names =
                IntStream.range(0, 5).mapToObj(i -> i + "鍵\"".repeat(30_000)).toList();
        for (int i = 0; i < names.size(); i++) {
            acquire(client, names.get(i), i + 1);
        }
        IntStream.range(0, 8)
                .parallel()
                .forEach(i -> assertThat(names(get("/api/v1/locks?sort=name").getAsJsonArray("locks")))
                        .isEqualTo(names));
    }
}
