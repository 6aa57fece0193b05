package io.claviger.server.http;

import static io.claviger.fixtures.server.Identities.identity;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import io.claviger.engine.Command;
import io.claviger.engine.Command.Waiting;
import io.claviger.engine.Origin;
import io.claviger.engine.OwnerKey;
import io.claviger.fixtures.server.Identities;
import io.claviger.fixtures.server.TestConnection;
import io.claviger.fixtures.server.TestServer;
import io.claviger.internal.text.JobAndPoolNames;
import io.claviger.server.admin.AdminConsoleService;
import io.claviger.wire.Request;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Names everything of one identity {@code secret-…}, and searches the answers that another identity gets. */
@Tag("full")
@SuppressWarnings("NullAway.Init") // The fields are set before each test.
class HttpSecrecyTest {
    private static final String SECRET = "secret-";
    private static final String OWNER = SECRET + "owner";
    private static final String TEAM = "team";
    private static final String RUN = "format=1&attempts=1&host=HOST&token=7&state=failed&started_ms=1"
            + "&schedule=&zone=&scheduled_ms=0&next_ms=2&due_ms=3";

    /** The hidden names sort before the visible ones, and fill more than a page. */
    private static final int MANY = AdminConsoleService.PAGE_SIZE + 5;

    private static final List<String> LISTS = List.of(
            "locks?sort=name",
            "locks?sort=name&page=2",
            "locks?q=secret",
            "locks?show=waited",
            "records",
            "records?q=s",
            "records?after=a",
            "jobs",
            "jobs?q=s",
            "job-states",
            "job-states?troubled=true",
            "job-timeline",
            "job-states?name=" + SECRET + "0",
            "events",
            "events?q=secret",
            "events?problems=true",
            "overview");

    private final List<TestConnection> connections = new ArrayList<>();
    private TestServer server;
    private long keys;

    @BeforeEach
    void start(@TempDir Path directory) {
        server = TestServer.builder()
                .http()
                .identities(
                        directory,
                        identity(OWNER, SECRET + "*=admin"),
                        identity(TEAM, "team/*=admin"),
                        identity("both", "*=admin"))
                .start();
    }

    @AfterEach
    void stop() {
        connections.forEach(TestConnection::close);
        server.close();
    }

    private TestConnection connect(String identity, String label) {
        TestConnection client = new TestConnection(server.text());
        connections.add(client);
        client.send(new Request.Open(Identities.password(identity), 0, label));
        client.next();
        return client;
    }

    private void acquire(TestConnection client, String name) {
        client.apply(new Command.Acquire(Origin.NONE, name, new OwnerKey(0, ++keys), 1, 1, 0, Waiting.QUEUE));
    }

    /** Creates locks, waiters, items of pools, records, jobs and events. */
    private void fill(String identity, String prefix, int count) {
        TestConnection holder = connect(identity, prefix + "holder");
        TestConnection waiter = connect(identity, prefix + "waiter");
        RestClient http = RouteRow.client(server, identity);
        for (int i = 0; i < count; i++) {
            String name = prefix + i;
            acquire(holder, name);
            acquire(waiter, name);
            acquire(holder, JobAndPoolNames.itemLock(name, prefix + "item"));
            for (String key :
                    List.of(name, JobAndPoolNames.poolRecord(name), JobAndPoolNames.onceRecord(name, "day"))) {
                assertThat(http.send("PUT", "/api/v1/record?ttl=9000&key=" + key, RUN.replace("HOST", name))
                                .statusCode())
                        .isEqualTo(204);
            }
            String attempts = "format=1&keep_ms=1000&0.key=day&0.attempt=1&0.time_ms=1&0.host=" + name;
            String key = JobAndPoolNames.onceFailedAttempts(name).replace(" ", "%20");
            assertThat(http.send("PUT", "/api/v1/record?ttl=9000&key=" + key, attempts)
                            .statusCode())
                    .isEqualTo(204);
        }
        // Only a revoked grant is an event however short it was.
        TestConnection administrator = TestConnection.administer(server.text(), Identities.password(identity));
        connections.add(administrator);
        for (int i = 0; i < count; i++) {
            acquire(holder, prefix + "revoked");
            administrator.revoke(prefix + "revoked");
            holder.next();
            holder.apply(new Command.Release(Origin.NONE, new OwnerKey(0, keys)));
        }
        assertThat(http.send("GET", "/metrics", "").statusCode()).isEqualTo(403);
    }

    private JsonObject get(String identity, String path) {
        HttpResponse<String> response = RouteRow.client(server, identity).send("GET", "/api/v1/" + path, "");
        assertThat(response.statusCode()).as(response.body()).isEqualTo(200);
        return RestClient.json(response);
    }

    private List<String> listsWithoutTimes() {
        return LISTS.stream()
                .map(path -> get(TEAM, path).toString().replaceAll("(seconds|millis)\":[0-9.E-]+", ""))
                .toList();
    }

    @Test
    void S14_noAnswerHasAByteOfAnotherIdentity() {
        fill(OWNER, SECRET, 3);
        fill(TEAM, "team/", 3);
        for (String list : List.of(
                "locks",
                "records",
                "jobs",
                "job-states",
                "job-states?troubled=true",
                "job-attempts?name=" + SECRET + "0",
                "events",
                "overview",
                "sessions")) {
            assertThat(get("both", list).toString()).as(list).contains(SECRET);
        }
        for (RouteRow row : RouteRow.all()) {
            for (String identity : List.of(TEAM, RouteRow.STRANGER)) {
                HttpResponse<String> response = row.send(server, identity, "team/0");
                assertThat(response.headers().map() + response.body())
                        .as("%s", row)
                        .doesNotContain(SECRET);
            }
        }
    }

    @Test
    void S14_hiddenNamesChangeNoListNoCountAndNoPage() {
        fill(TEAM, "team/", 2);
        List<String> alone = listsWithoutTimes();
        fill(OWNER, SECRET, MANY);
        assertThat(listsWithoutTimes()).isEqualTo(alone);
        assertThat(get(TEAM, "locks").get("total").getAsInt()).isEqualTo(4);
        assertThat(get(TEAM, "records").get("total").getAsInt()).isEqualTo(8);
        assertThat(get(TEAM, "jobs").getAsJsonArray("jobs")).hasSize(2);
        assertThat(get(TEAM, "events").getAsJsonArray("events")).hasSize(2);
        JsonObject overview = get(TEAM, "overview");
        assertThat(overview.get("waiters").getAsInt()).isEqualTo(2);
        assertThat(overview.getAsJsonArray("contended")).hasSize(2);
        assertThat(overview.getAsJsonArray("rates")).isEmpty();
        assertThat(overview.keySet()).doesNotContain("sessions", "holders");
        for (String list : List.of("records", "jobs", "events")) {
            assertThat(get(OWNER, list).getAsJsonArray(list)).hasSize(AdminConsoleService.PAGE_SIZE);
            assertThat(get(OWNER, list).get("more").getAsBoolean()).isTrue();
        }
    }

    @Test
    void A1_aRefusalIsTheSameWhetherTheNameExistsOrNot() {
        List<RouteRow> named = RouteRow.all().stream().filter(RouteRow::hasName).toList();
        List<String> absent = refusals(named);
        fill(OWNER, SECRET, 1);
        assertThat(refusals(named)).isEqualTo(absent).allMatch(response -> response.startsWith("403"));
        assertThat(get(OWNER, "lock?name=" + SECRET + 0)
                        .getAsJsonObject("lock")
                        .get("waiting")
                        .getAsInt())
                .isEqualTo(1);
    }

    private List<String> refusals(List<RouteRow> rows) {
        return rows.stream()
                .map(row -> row.send(server, TEAM, SECRET + 0))
                .map(response -> response.statusCode() + response.body())
                .toList();
    }

    @Test
    void S14_aDeadlockHidesItsOtherLocks() {
        TestConnection first = connect("both", "first");
        TestConnection second = connect("both", "second");
        TestConnection hidden = connect(OWNER, SECRET + "program");
        acquire(first, "team/a");
        acquire(hidden, SECRET + 1);
        acquire(second, SECRET + 2);
        acquire(first, SECRET + 1);
        acquire(hidden, SECRET + 2);
        acquire(second, "team/a");
        assertThat(get("both", "lock?name=team/a").getAsJsonArray("suspected_cycle"))
                .hasSize(3);
        JsonObject lock = get(TEAM, "lock?name=team/a");
        assertThat(lock.getAsJsonArray("suspected_cycle"))
                .map(JsonElement::getAsJsonObject)
                .map(wait -> wait.get("lock").getAsString())
                .containsExactly("team/a", "(hidden)");
        assertThat(lock.toString() + get(TEAM, "overview")).doesNotContain(SECRET);
    }
}
