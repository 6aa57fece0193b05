package io.claviger.server.http;

import static io.claviger.fixtures.server.Identities.identity;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import io.claviger.engine.ChangeBatch;
import io.claviger.engine.EngineLimits;
import io.claviger.engine.Event;
import io.claviger.engine.OwnerKey;
import io.claviger.engine.WatchSelection;
import io.claviger.engine.WatchedChange;
import io.claviger.fixtures.server.TestConnection;
import io.claviger.fixtures.server.TestServer;
import io.claviger.server.gate.Commands;
import io.claviger.server.limits.MemoryPlan;
import io.claviger.wire.Request;
import io.claviger.wire.Response;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests watches on a running server with an access file, over HTTP and over the native protocol. */
@Tag("full")
class LongPollApiTest {
    private static final String OPS = identity("ops", "*=admin");

    private static final String LONG_PREFIX = "a/" + "x".repeat(10_000);

    private TestServer server;
    private TestConnection ops;

    @BeforeEach
    void start(@TempDir Path directory) {
        server = TestServer.builder()
                .http()
                .identities(directory, OPS, identity("team", "a/*=read"))
                .start();
        ops = server.open("ops");
    }

    @AfterEach
    void stop() {
        ops.close();
        server.close();
    }

    private JsonObject get(int status, String query) {
        HttpResponse<String> response = RouteRow.client(server, "team").send("GET", "/api/v1/changes?" + query, "");
        assertThat(response.statusCode()).as("%s: %s", query, response.body()).isEqualTo(status);
        return RestClient.json(response);
    }

    private JsonObject after(JsonObject previous, String query) {
        return get(200, query + "&after=" + previous.get("position").getAsString());
    }

    private static List<String> column(JsonObject response, String list, String field) {
        return response.getAsJsonArray(list).asList().stream()
                .map(each -> each.getAsJsonObject().get(field).getAsString())
                .toList();
    }

    private void put(String... keys) {
        Stream.of(keys).forEach(key -> ops.apply(Commands.put(key, "é")));
    }

    @Test
    void W1_aPollReturnsASnapshotAndThenWaitsForChanges() {
        put("a/1", "b/1");
        JsonObject first = get(200, "of=records&prefix=");
        assertThat(column(first, "snapshot", "value_base64")).containsExactly("w6k=");
        CompletableFuture<JsonObject> waiting =
                CompletableFuture.supplyAsync(() -> after(first, "of=records&prefix=&wait=25"));
        put("b/2");
        assertThat(column(after(first, "of=records&prefix=&wait=0.2"), "changes", "key"))
                .isEmpty();
        assertThat(waiting).isNotDone();
        put("a/2");
        assertThat(column(waiting.join(), "changes", "value")).containsExactly("é");
        ops.apply(Commands.delete("a/1"));
        assertThat(column(after(waiting.join(), "of=records&prefix="), "changes", "cause"))
                .containsExactly("deleted");

        JsonObject free = get(200, "of=locks&name=a/lock");
        OwnerKey key = Commands.key();
        ops.apply(Commands.acquire("a/lock", key));
        ops.apply(Commands.release(key));
        assertThat(column(after(free, "of=locks&name=a/lock"), "changes", "type"))
                .containsExactly("granted", "ended");
    }

    @Test
    void S13_aBadPositionGetsASnapshotOrAnError() {
        for (String position : List.of("0", "1", "999999999999999999", "1-ffffffffffffffff")) {
            assertThat(get(200, "of=records&name=a/1&wait=25&after=" + position).has("snapshot"))
                    .isTrue();
        }
        for (String position : List.of("", "null", "-1", "1.5", "%221%22", "9".repeat(19))) {
            assertThat(get(400, "of=records&name=a/1&after=" + position)
                            .get("field")
                            .getAsString())
                    .isEqualTo("after");
        }
        for (String query : List.of(
                "name=a",
                "of=keys&name=a",
                "of=locks",
                "of=locks&name=",
                "of=locks&name=a&prefix=a",
                "of=locks&name=a&wait=31",
                "of=records&key=a",
                "of=records&prefix=" + "a".repeat(1_025))) {
            get(400, query);
        }
        IntStream.range(0, 11)
                .forEach(i -> ops.apply(Commands.put("a/" + i, "x".repeat(EngineLimits.MAX_VALUE_BYTES))));
        assertThat(get(422, "of=records&prefix=").get("message").getAsString()).endsWith("use a longer prefix");
        assertThat(column(get(200, "of=records&prefix=a/1"), "snapshot", "key")).containsExactly("a/1", "a/10");
    }

    @Test
    void W6_newRolesGiveAPrefixASnapshot_andEndTheWatchOfAHiddenName() {
        put("a/1", "b/1");
        JsonObject before = get(200, "of=records&prefix=");
        try (TestConnection prefix = waitingFor(new WatchSelection(false, "", true));
                TestConnection name = waitingFor(new WatchSelection(false, "a/1", false))) {
            server.changeIdentities(OPS, identity("team", "b/*=read"));

            ChangeBatch batch = ((Response.Changes) nextEvent(prefix, new WatchSelection(false, "", true))).batch();
            assertThat(batch.isSnapshot()).isTrue();
            assertThat(batch.changes()).map(WatchedChange::name).containsExactly("b/1");
            assertThat(((Response.WatchRefused) nextEvent(name, new WatchSelection(false, "a/1", false))).message())
                    .startsWith("team may not read 'a/1'");
            assertThat(column(after(before, "of=records&prefix="), "snapshot", "key"))
                    .containsExactly("b/1");
        }
    }

    private TestConnection waitingFor(WatchSelection selection) {
        TestConnection team = server.open("team");
        team.send(new Request.Watch(1, selection, 0, 0));
        askAgain(team, selection, (Response.Changes) team.next());
        return team;
    }

    private static void askAgain(TestConnection client, WatchSelection selection, Response.Changes last) {
        client.send(new Request.Watch(1, selection, last.batch().position(), last.view()));
    }

    private static Response nextEvent(TestConnection client, WatchSelection selection) {
        Response response = client.next();
        if (response instanceof Response.Changes progress && progress.batch().isEmpty()) {
            askAgain(client, selection, progress);
            return nextEvent(client, selection);
        }
        return response;
    }

    @Test
    void W3_aQuietWatchGetsNewPositions() {
        try (TestConnection quiet = waitingFor(new WatchSelection(false, "a/1", false))) {
            long version = ((Event.RecordPut) ops.apply(Commands.put("a/2", ""))).version();
            assertThat(((Response.Changes) quiet.next()).batch())
                    .matches(batch -> batch.isEmpty() && batch.position() >= version);
        }
    }

    @Test
    void W6_aPrefixWithoutARoleIsRefused_alsoWhileItsPollWaits() {
        assertThat(get(403, "of=locks&prefix=b/").get("code").getAsString()).isEqualTo("not_allowed");
        assertThat(get(200, "of=locks&prefix=").get("partial").getAsBoolean()).isTrue();
        JsonObject first = get(200, "of=records&prefix=a/");
        assertThat(first.has("partial")).isFalse();
        CompletableFuture<JsonObject> waiting = CompletableFuture.supplyAsync(() -> get(
                403,
                "of=records&prefix=a/&wait=25&after=" + first.get("position").getAsString()));
        server.changeIdentities(OPS, identity("team", "b/*=read"));
        assertThat(waiting.join().get("message").getAsString()).contains("any record that begins with 'a/'");
    }

    @Test
    void W6_anIdentityLeavesWatchesToTheOthers(@TempDir Path directory) {
        stop();
        server = TestServer.builder()
                .http()
                .memory(new MemoryPlan(96L << 20))
                .identities(directory, OPS, identity("team", "a/*=read"))
                .start();
        ops = server.open("ops");
        try (TestConnection team = server.open("team")) {
            assertThat(openWatches(team)).isEqualTo(91);
            assertThat(get(429, "of=locks&prefix=" + LONG_PREFIX).get("message").getAsString())
                    .startsWith("team has reached its share");
            assertThat(openWatches(ops)).isEqualTo(10);
        }
    }

    private static long openWatches(TestConnection client) {
        return IntStream.range(0, 110)
                .filter(id -> {
                    client.send(new Request.Watch(id, new WatchSelection(true, LONG_PREFIX, true), 0, 0));
                    return client.next() instanceof Response.Changes;
                })
                .count();
    }
}
