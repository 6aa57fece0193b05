package io.claviger.server.http;

import static io.claviger.fixtures.Await.await;
import static io.claviger.fixtures.server.Identities.identity;
import static io.claviger.fixtures.server.Identities.password;
import static io.claviger.server.http.ApiClient.newRequest;
import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.fixtures.server.TestServer;
import io.claviger.server.http.ApiClient.Reply;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the roles and limits of identities in the API for locks and records, on a durable server. */
@Tag("full")
class RequestPermissionsE2eTest {
    private static final String KEY = "Idempotency-Key";
    private static final String FENCE = "Claviger-Fence";
    private static final String OPS = identity("ops", "*=admin");
    private static final AtomicInteger IDENTITIES = new AtomicInteger();

    private static TestServer server;
    private static ApiClient ops;

    /** Each test has its own identity, and the names that begin with it. */
    private final String own = "team" + IDENTITIES.incrementAndGet();

    private final ApiClient api = as(own);
    private final String lock = "{'name':'" + own + "/a','ttl_seconds':600,'wait_seconds':0.001}";
    private final String record = "record?key=" + own + "/a";

    @BeforeAll
    static void start(@TempDir Path folder) {
        server = TestServer.builder()
                .http()
                .dataDirectory(folder.resolve("data"))
                .identities(folder, OPS)
                .start();
        ops = as("ops");
    }

    @AfterAll
    static void stop() {
        server.close();
    }

    private static ApiClient as(String identity) {
        return new ApiClient(server.httpUri(), "Authorization", "Bearer " + password(identity));
    }

    /** Replaces the roles of the test's identity. Former identities stay, because clients share their connections. */
    private void allow(String roles, String limits) {
        StringBuilder entries = new StringBuilder(OPS);
        for (int i = 1; i < IDENTITIES.get(); i++) {
            entries.append(identity("team" + i));
        }
        server.changeIdentities(
                entries.toString(),
                roles.isEmpty() ? identity(own) : identity(own, own + "/*=" + roles),
                limits.isEmpty() ? "" : "  limits: {" + limits + "}\n");
    }

    private static String put(ApiClient client, String body, String expected) {
        String request = newRequest();
        assertThat(client.put(request, body).summary()).isEqualTo(expected);
        return request;
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            ''         | 403 403 403 403 403 403
            lock       | 423 403 403 403 403 403
            read       | 403 200 403 403 403 403
            write      | 403 200 204 204 403 204
            lock,write | 423 200 204 204 204 204
            admin      | 423 200 204 204 204 204
            """)
    void S14_eachCallNeedsItsRole(String roles, String expected) {
        allow(roles, "");
        String fence = own + "/a=" + ops.put(newRequest(), lock).token();
        ops.put(record, "1");
        assertThat(Stream.of(
                                api.put(newRequest(), "{'name':'" + own + "/a'}"),
                                api.get(record),
                                api.put(record, "2"),
                                api.put(record, "3", KEY, "k"),
                                api.put(record, "4", FENCE, fence),
                                api.delete(record))
                        .map(reply -> String.valueOf(reply.status())))
                .containsExactly(expected.split(" "));
    }

    @Test
    void A1_aRefusalChangesNothing_andIsTheSameWhetherTheNameExistsOrNot() {
        allow("lock,write", "sessions: 1");
        String foreign = "{'name':'hr/1','wait_seconds':30}";
        Runnable refused = () -> assertThat(Stream.of(
                                api.put(newRequest(), foreign),
                                api.get("record?key=hr/1"),
                                api.put("record?key=hr/1", "2", "If-Match", "1", KEY, "k"),
                                api.delete("record?key=hr/1"))
                        .map(reply -> reply.summary() + " "
                                + reply.json().get("message").getAsString()))
                .containsExactly(Stream.of("lock lock", "read read", "write write", "write write")
                        .map(words -> "403 not_allowed " + own + " may not "
                                + words.replace(" ", " 'hr/1'. Add the role ") + " to the access file")
                        .toArray(String[]::new));
        refused.run();
        put(ops, "{'name':'hr/1','label':'secret-label'}", "200 held");
        ops.put("record?key=hr/1", "secret-value");
        refused.run();
        assertThat(api.put(record, "1", KEY, "k").status())
                .as("the key and the one session are unused")
                .isEqualTo(204);
        assertThat(as("nobody").put(newRequest(), lock).summary()).isEqualTo("401 unauthorized");
    }

    @Test
    void S14_aDeadlockHidesTheNamesOfOthers() {
        allow("lock", "");
        put(api, "{'name':'" + own + "/a','actor':'mine'}", "200 held");
        put(ops, "{'name':'" + own + "/b','actor':'middle'}", "200 held");
        put(ops, "{'name':'secret-name','actor':'last'}", "200 held");
        put(ops, "{'name':'secret-name','actor':'middle','wait_seconds':0.001}", "429 queued");
        put(ops, "{'name':'" + own + "/a','actor':'last','wait_seconds':0.001}", "429 queued");
        Reply refused = api.put(newRequest(), "{'name':'" + own + "/b','actor':'mine','wait_seconds':30}");
        assertThat(refused.summary()).isEqualTo("409 deadlock");
        assertThat(refused.http().body()).contains("(hidden)").doesNotContain("secret-");
    }

    @Test
    void A2_idsAndKeysBelongToOneIdentity() {
        allow("lock,write", "");
        String request = put(api, lock, "200 held");
        assertThat(Stream.of(ops.get(request), ops.renew(request), ops.delete(request))
                        .map(Reply::summary))
                .containsOnly("410 lost");
        assertThat(api.put(request, lock).summary()).isEqualTo("200 held");
        assertThat(ops.put(newRequest(), "{'name':'" + own + "/a'}").http().body())
                .contains("\"label\":\"" + own + ": HTTP client at 127.0.0.1\"");

        api.put(record, "1", KEY, own);
        ops.put(record, "2", KEY, own);
        assertThat(api.get(record).summary()).isEqualTo("200 2");
    }

    @Test
    void A3_waitersThatLoseTheRoleLeaveTheQueue() {
        allow("lock", "");
        String holder = put(ops, lock, "200 held");
        String ready = put(api, lock, "429 queued");
        ops.delete(holder);
        String between = put(api, lock, "429 queued");
        String calling = newRequest();
        CompletableFuture<Reply> call = api.start("PUT", calling, lock.replace("0.001", "30"));
        await("the call to wait").until(() -> api.get(calling).status() == 429);
        allow("", "");

        assertThat(Stream.of(call.join(), api.put(between, lock), api.put(ready, lock))
                        .map(Reply::summary))
                .containsOnly("403 not_allowed");
        put(ops, lock, "200 held");
    }

    @Test
    void A4_aHolderWithoutTheRoleStillRenewsWatchesReportsAndReleases() {
        allow("lock,write", "");
        String request = put(api, lock, "200 held");
        String version = api.put(record, "1", KEY, "k").header("ETag");
        allow("", "");

        assertThat(Stream.of(api.renew(request), api.put(request, lock), api.get(request + "?wait=0.001"))
                        .map(Reply::summary))
                .containsOnly("200 held");
        String fence = own + "/a=" + api.get(request).token();
        assertThat(api.put("record?key=.claviger/once/" + own + "/a/v1", "done", FENCE, fence, KEY, "end")
                        .status())
                .isEqualTo(204);
        assertThat(api.put(record, "1", KEY, "k").header("ETag"))
                .as("a repetition (K4)")
                .isEqualTo(version);
        assertThat(api.delete(request).status()).isEqualTo(204);
        put(api, lock, "403 not_allowed");
    }

    @ParameterizedTest
    @CsvSource({"sessions", "claims"})
    void A5_atItsLimitAnIdentityGetsNothingNew_butItsWaitersTakeTheirTurn(String limit) {
        allow("lock,write", limit + ": 2");
        String holder = put(ops, lock, "200 held");
        ops.put(record, "1");
        List<String> waiters = List.of(put(api, lock, "429 queued"), put(api, lock, "429 queued"));

        Reply refused = api.put(newRequest(), lock);
        assertThat(refused.summary()).isEqualTo("429 limit_reached");
        assertThat(refused.json().has("state")).isFalse();
        assertThat(refused.json().get("message").getAsString()).contains(limit + ": 2");
        assertThat(refused.header("Retry-After")).isEqualTo("5");
        put(api, "{'name':'" + own + "/free'}", "429 limit_reached");

        assertThat(api.delete(record, KEY, "k").status()).isEqualTo(204);
        ops.delete(holder);
        for (String waiter : waiters) {
            assertThat(api.put(waiter, lock).summary()).isEqualTo("200 held");
            assertThat(api.renew(waiter).summary()).isEqualTo("200 held");
            assertThat(api.delete(waiter).status()).isEqualTo(204);
        }
        put(api, lock, "200 held");
    }

    @Test
    void A5_recordsHaveALimit_andIdempotencyKeysAreNoSessions() {
        allow("lock,write", "record-bytes: 1KiB, sessions: 1");
        assertThat(api.put(record, "x".repeat(2_000)).summary()).isEqualTo("429 limit_reached");
        String version = api.put(record, "1", KEY, "first").header("ETag");
        put(api, lock, "200 held");
        assertThat(api.put(record, "2", KEY, "second").status()).isEqualTo(204);
        put(api, lock, "429 limit_reached");
        assertThat(api.put(record, "1", KEY, "first").header("ETag")).isEqualTo(version);
        assertThat(api.put(record, "3").status()).isEqualTo(204);
    }
}
