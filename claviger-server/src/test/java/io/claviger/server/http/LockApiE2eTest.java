package io.claviger.server.http;

import static io.claviger.server.http.ApiClient.newRequest;
import static io.claviger.server.text.TextClients.tryByText;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import io.claviger.fixtures.server.TestServer;
import io.claviger.server.http.ApiClient.Reply;
import io.claviger.server.http.route.HttpLimits;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the requests for locks on a real server. Each test has its own names. */
class LockApiE2eTest {
    private static TestServer server;
    private static ApiClient api;

    @BeforeAll
    static void start() {
        server = TestServer.builder().http().start();
        api = new ApiClient(server.httpUri());
    }

    @AfterAll
    static void stop() {
        server.close();
    }

    private static String lock(String name, double waitSeconds) {
        return "{'name':'" + name + "','ttl_seconds':1800,'wait_seconds':" + waitSeconds + "}";
    }

    private static String hold(String name) {
        String request = newRequest();
        assertThat(api.put(request, lock(name, 0)).summary()).isEqualTo("200 held");
        return request;
    }

    /** Starts two calls of a request. Returns the one that waits, after it has ended the other. */
    private static CompletableFuture<Reply> waiting(String method, String path, String body, String otherEnds) {
        CompletableFuture<Reply> first = api.start(method, path, body);
        CompletableFuture<Reply> second = api.start(method, path, body);
        assertThat(first.applyToEither(second, Reply::summary).join()).isEqualTo(otherEnds);
        return first.isDone() ? second : first;
    }

    @Test
    void H1_aRequestExcludesTheClientsOfOtherProtocols() {
        String request = newRequest();
        Reply held = api.put(request, lock("shared", 0));
        assertThat(held.http().body())
                .isEqualTo("{\"state\":\"held\",\"name\":\"shared\",\"token\":" + held.token()
                        + ",\"valid_seconds\":1764}\n");
        assertThat(held.header("Cache-Control")).isEqualTo("no-store");
        assertThat(tryByText(server, "shared")).isNotEqualTo("ok");
        assertThat(server.lock("shared").orElseThrow().holders())
                .singleElement()
                .satisfies(holder -> {
                    assertThat(holder.token()).isEqualTo(held.token());
                    assertThat(holder.label()).isEqualTo("HTTP client at 127.0.0.1");
                });

        assertThat(api.delete(request).summary()).isEqualTo("204");
        assertThat(tryByText(server, "shared")).isEqualTo("ok");
    }

    @Test
    void aBusyLockNamesItsHolders_andNothingStaysBehind() {
        long token = api.put(newRequest(), "{'name':'busy','label':'first'}").token();
        String request = newRequest();
        Reply busy = api.put(request, "{'name':'busy'}");
        assertThat(busy.summary()).isEqualTo("423 busy");
        JsonObject holder = busy.json().getAsJsonArray("holders").get(0).getAsJsonObject();
        assertThat(holder.get("label").getAsString()).isEqualTo("first");
        assertThat(holder.get("token").getAsLong()).isEqualTo(token);
        assertThat(api.get(request).summary()).isEqualTo("410 lost");
        assertThat(api.call("HEAD", request, "").status()).isEqualTo(410);
    }

    @Test
    void S21_aLimitSharesItsNameWithRequestsThatComputeTheirPermits() {
        for (String fields : List.of(
                "'limit':3",
                "'limit':3,'capacity':1,'permits':1,'mode':null",
                "'limit':null,'capacity':2147483646,'permits':536870911")) {
            assertThat(api.put(newRequest(), "{'name':'limited','ttl_seconds':1800," + fields + "}")
                            .summary())
                    .isEqualTo("200 held");
        }
        Reply busy = api.put(newRequest(), "{'name':'limited','limit':3}");
        JsonObject listed = api.get("lock?name=limited").json().getAsJsonObject("lock");

        assertThat(busy.summary()).isEqualTo("423 busy");
        assertThat(listed.get("limit").getAsInt()).isEqualTo(4);
        for (JsonObject lock : List.of(busy.json(), listed)) {
            assertThat(lock.getAsJsonArray("holders"))
                    .map(holder -> holder.getAsJsonObject().get("limit").getAsInt())
                    .containsExactly(3, 3, 4);
        }
    }

    @Test
    void H2_copiesOfARequestGetOneGrant_andOtherFieldsAreRefused() {
        String request = newRequest();
        List<CompletableFuture<Reply>> copies = Stream.generate(() -> api.start("PUT", request, lock("copies", 30)))
                .limit(10)
                .toList();
        assertThat(copies.stream().map(copy -> copy.join().token()).distinct()).hasSize(1);

        assertThat(api.put(request, lock("copies", 0)).summary()).isEqualTo("200 held");
        assertThat(api.put(request, lock("another", 0)).summary()).isEqualTo("409 other_fields");
        assertThat(api.put(request, "{'name':'copies'}").summary()).isEqualTo("409 other_fields");
        assertThat(server.lock("another")).isEmpty();
    }

    @Test
    void H2_aRepetitionKeepsItsPlace() {
        String holder = hold("order");
        String first = newRequest();
        String second = newRequest();
        for (String request : List.of(first, second, second, first)) {
            assertThat(api.put(request, lock("order", 0.001)).summary()).isEqualTo("429 queued");
        }
        assertThat(api.put(first, lock("order", 0)).summary()).isEqualTo("429 queued");
        assertThat(api.put(first, lock("other", 0)).summary()).isEqualTo("409 other_fields");
        api.delete(holder);
        assertThat(api.put(second, lock("order", 0.001)).summary()).isEqualTo("429 queued");
        assertThat(api.put(first, lock("order", 30)).summary()).isEqualTo("200 held");
    }

    @Test
    void H3_aCallThatHasWaitedDoesNotReturnTheGrant() {
        String holder = hold("ready");
        long token = api.get(holder).token();
        String request = newRequest();
        CompletableFuture<Reply> call = waiting("PUT", request, lock("ready", 30), "429 queued");
        api.delete(holder);
        assertThat(call.join().summary()).isEqualTo("429 ready");
        assertThat(call.join().header("Retry-After")).isEqualTo("0");
        assertThat(api.put(request, lock("ready", 30)).token()).isGreaterThan(token);
    }

    @Test
    void H4_neitherARenewalNorAQuestionAcquires() {
        String holder = hold("renewed");
        assertThat(api.renew(holder).json().get("valid_seconds").getAsDouble()).isEqualTo(1764);
        String waiter = newRequest();
        api.put(waiter, lock("renewed", 0.001));
        api.delete(holder);

        assertThat(api.renew(holder).summary()).isEqualTo("410 released");
        assertThat(api.renew(waiter).summary()).isEqualTo("410 not_held");
        assertThat(api.get(waiter).summary()).isEqualTo("429 ready");
        assertThat(api.renew(newRequest()).summary()).isEqualTo("410 lost");
    }

    @Test
    void H5_grantsAndPlacesSurviveARestart(@TempDir Path data) {
        List<String> requests = List.of(newRequest(), newRequest(), newRequest());
        long token;
        try (TestServer before = TestServer.builder().http().dataDirectory(data).start()) {
            ApiClient client = new ApiClient(before.httpUri());
            token = client.put(requests.get(0), lock("a", 0)).token();
            client.put(requests.get(1), lock("a", 0.001));
            client.put(requests.get(2), lock("a", 0.001));
        }
        try (TestServer after = TestServer.builder().http().dataDirectory(data).start()) {
            ApiClient client = new ApiClient(after.httpUri());
            assertThat(client.renew(requests.get(0)).token()).isEqualTo(token);
            assertThat(client.put(requests.get(0), lock("b", 0)).summary()).isEqualTo("409 other_fields");
            assertThat(client.delete(requests.get(0)).status()).isEqualTo(204);
            assertThat(client.put(requests.get(2), lock("a", 0.001)).summary()).isEqualTo("429 queued");
            assertThat(client.put(requests.get(1), lock("a", 0)).token()).isGreaterThan(token);
        }
    }

    @Test
    void aDeletionEndsTheWait_andStopsLateCopies() {
        hold("withdrawn");
        String request = newRequest();
        CompletableFuture<Reply> call = waiting("PUT", request, lock("withdrawn", 30), "429 queued");
        assertThat(api.delete(request).status()).isEqualTo(204);
        assertThat(call.join().summary()).isEqualTo("410 released");
        assertThat(api.delete(request).summary()).isEqualTo("410 released");
        assertThat(server.lock("withdrawn").orElseThrow().waiting()).isZero();

        String overtaken = newRequest();
        assertThat(api.delete(overtaken).summary()).isEqualTo("410 lost");
        assertThat(api.put(overtaken, lock("late", 0)).summary()).isEqualTo("410 released");
    }

    @Test
    void aHolderLearnsOfARevocationAtOnce_andConfirmsIt() {
        String request = hold("revoked");
        long token = api.get(request).token();
        CompletableFuture<Reply> watch = waiting("GET", request + "?wait=30", "", "200 held");
        assertThat(api.call("POST", "unlock?name=revoked&token=" + token, "").status())
                .isEqualTo(200);
        assertThat(watch.join().summary()).isEqualTo("410 revoked");
        assertThat(api.renew(request).summary()).isEqualTo("410 revoked");
        assertThat(api.put(request, lock("revoked", 0)).summary()).isEqualTo("410 revoked");
        assertThat(server.lock("revoked")).isPresent();
        assertThat(api.delete(request).status()).isEqualTo(204);
        assertThat(server.lock("revoked")).isEmpty();
    }

    @Test
    void semaphoresReadersAndWritersCountTheirPermits() {
        assertThat(Stream.of(
                                "{'name':'s','capacity':3,'permits':2}",
                                "{'name':'s','capacity':3,'permits':2}",
                                "{'name':'s','capacity':3}",
                                "{'name':'s','capacity':4,'wait_seconds':30}",
                                "{'name':'rw','mode':'read'}",
                                "{'name':'rw','mode':'read'}",
                                "{'name':'rw','mode':'write','capacity':1,'permits':1}")
                        .map(body -> api.put(newRequest(), body).summary()))
                .containsExactly(
                        "200 held", "423 busy", "200 held", "409 other_capacity", "200 held", "200 held", "423 busy");
    }

    @Test
    void S15_theMinimumTimeCountsOnlyForAGrantThatWasUsed() {
        String body = "{'name':'nightly','at_least_seconds':600,'wait_seconds':0.001}";
        List<String> requests = List.of(newRequest(), newRequest(), newRequest());
        requests.forEach(request -> api.put(request, body));
        api.delete(requests.get(0) + "?unused=true");
        assertThat(api.get(requests.get(1)).summary()).isEqualTo("429 ready");
        api.delete(requests.get(1));
        assertThat(api.put(requests.get(2), body).summary()).isEqualTo("200 held");
        api.delete(requests.get(2));
        assertThat(api.put(newRequest(), "{'name':'nightly'}").summary()).isEqualTo("423 busy");
    }

    @Test
    void aRequestThatWouldWaitForeverIsRefused() {
        api.put(newRequest(), "{'name':'cycle','actor':'job'}");
        Reply refused = api.put(newRequest(), "{'name':'cycle','actor':'job','wait_seconds':30}");
        assertThat(refused.summary()).isEqualTo("409 deadlock");
        assertThat(refused.json().get("cycle")).hasToString("[{\"actor\":\"job\",\"name\":\"cycle\"}]");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            ``                                       | 400 missing_field name
            {'name':null}                            | 400 missing_field name
            {'name':''}                              | 400 invalid_value name
            {'name':'\\ud800'}                       | 400 invalid_json
            {'name':7}                               | 400 wrong_type name
            {'name':'x','name':'y'}                  | 400 duplicate_field name
            {'name':'x','ttl':60}                    | 400 unknown_field ttl
            {'name':'x','ttl_seconds':'60'}          | 400 wrong_type ttl_seconds
            {'name':'x','ttl_seconds':[60]}          | 400 wrong_type ttl_seconds
            {'name':'x','ttl_seconds':0.5}           | 400 invalid_value ttl_seconds
            {'name':'x','ttl_seconds':604801}        | 400 invalid_value ttl_seconds
            {'name':'x','ttl_seconds':1e999999999}   | 400 invalid_value ttl_seconds
            {'name':'x','wait_seconds':31}           | 400 invalid_value wait_seconds
            {'name':'x','wait_seconds':true}         | 400 wrong_type wait_seconds
            {'name':'x','at_least_seconds':-1}       | 400 invalid_value at_least_seconds
            {'name':'x','capacity':1.5}              | 400 invalid_value capacity
            {'name':'x','capacity':2,'permits':3}    | 400 invalid_value permits
            {'name':'x','limit':0}                   | 400 invalid_value limit
            {'name':'x','limit':46341}               | 400 invalid_value limit
            {'name':'x','limit':1.5}                 | 400 invalid_value limit
            {'name':'x','limit':'2'}                 | 400 wrong_type limit
            {'name':'x','limit':2,'capacity':2}      | 400 invalid_value limit
            {'name':'x','limit':2,'mode':'read'}     | 400 invalid_value limit
            {'name':'x','mode':'shared'}             | 400 invalid_value mode
            {'name':'x','mode':'read','capacity':2}  | 400 invalid_value mode
            {'name':'x'} {}                          | 400 invalid_json
            {name:x}                                 | 400 invalid_json
            ['x']                                    | 400 invalid_json
            {'name':'tiny','wait_seconds':1e-999999999} | 200 held
            """)
    void aBadBodyIsRefusedWithItsField(String body, String expected) {
        assertThat(api.put(newRequest(), body).summary()).isEqualTo(expected);
        assertThat(server.lock("x")).isEmpty();
    }

    @Test
    void theNameOfTheLockIsNoId_becauseEveryJobWouldGetTheSameGrant() {
        for (String name : new String[] {"deploy-production", "deploy/production", "Deploy production"}) {
            assertThat(api.put("requests/deploy-production", "{'name':'" + name + "'}")
                            .summary())
                    .isEqualTo("400 invalid_id id");
            assertThat(server.lock(name)).isEmpty();
        }
        assertThat(api.put("requests/deploy-staging-5f1c9a07", "{'name':'deploy-staging'}")
                        .status())
                .isEqualTo(200);
    }

    @Test
    void H11_anIdInTheHeaderNamesTheSameRequestAsInThePath() {
        String id = UUID.randomUUID().toString();
        String[] header = {"Claviger-Request", id};
        String body = "{'name':'hidden'}";
        assertThat(api.put("requests/-", body).summary()).isEqualTo("400 invalid_id id");
        assertThat(api.put("requests/-", body, "Claviger-Request", "short").summary())
                .isEqualTo("400 invalid_id id");
        assertThat(api.put(newRequest(), body, header).summary()).isEqualTo("400 invalid_id id");
        assertThat(server.lock("hidden")).isEmpty();

        assertThat(api.put("requests/-", body, header).status()).isEqualTo(200);
        assertThat(api.get("requests/" + id).status()).isEqualTo(200);
        Reply state = api.call("GET", "requests/-", "", header);
        assertThat(state.status()).isEqualTo(200);
        // All requests share this URL.
        assertThat(state.header("Cache-Control")).contains("no-store");
        assertThat(api.call("POST", "requests/-/renew", "", header).status()).isEqualTo(200);
        assertThat(api.call("DELETE", "requests/-", "", header).status()).isEqualTo(204);
        assertThat(server.lock("hidden")).isEmpty();
    }

    @Test
    void otherBadCallsGetAStableCode() {
        String body = "{'name':'x'}";
        assertThat(Stream.of(
                                api.put("requests/short", body),
                                api.put("requests/", body),
                                api.put("requests/invoices/42", body),
                                api.call("POST", newRequest(), body),
                                api.put(newRequest() + "?wait=30", body),
                                api.get(newRequest() + "?wait=31"),
                                api.call("POST", newRequest() + "/renew", "{'ttl_seconds':60}"),
                                api.put(newRequest(), "\uFEFF" + body),
                                api.put(newRequest(), body, "Content-Type", "application/x-www-form-urlencoded"),
                                api.put(newRequest(), body, "Origin", "http://example.org"),
                                api.put(newRequest(), " ".repeat(HttpLimits.MAX_BODY_BYTES + 1)))
                        .map(Reply::summary))
                .containsExactly(
                        "400 invalid_id id",
                        "400 invalid_id id",
                        "404 unknown_path",
                        "405 method_not_allowed",
                        "400 unknown_field wait",
                        "400 invalid_value wait",
                        "400 unknown_field ttl_seconds",
                        "400 invalid_json",
                        "415 unsupported_media_type Content-Type",
                        "403 cross_site",
                        "413 too_large body");
        assertThat(server.lock("x")).isEmpty();
    }
}
