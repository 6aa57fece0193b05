package io.claviger.server.http;

import static io.claviger.server.http.ApiClient.newRequest;
import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.engine.EngineLimits;
import io.claviger.fixtures.server.TestServer;
import io.claviger.server.http.ApiClient.Reply;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the records of the HTTP API on a real server. Each test has its own keys. */
class RecordApiE2eTest {
    private static final String KEY = "Idempotency-Key";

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

    @Test
    void K2_aConditionalWriteNeedsTheVersion() {
        String record = "record?key=a%2F..%2F%C3%A4+b";
        assertThat(api.get(record).summary()).isEqualTo("404 no_record");
        String first = api.put(record, "1", "If-None-Match", "*").header("ETag");
        assertThat(api.put(record, "2", "If-None-Match", "*").summary()).isEqualTo("412 version_mismatch");
        String second = api.put(record + "&ttl=600", "2", "If-Match", first).header("ETag");
        assertThat(api.put(record, "3", "If-Match", first).summary()).isEqualTo("412 version_mismatch");
        assertThat(api.delete(record, "If-Match", first).summary()).isEqualTo("412 version_mismatch");

        Reply read = api.get("record?key=a/../%C3%A4%20b");
        assertThat(read.summary()).isEqualTo("200 2");
        assertThat(read.header("ETag")).isEqualTo(second);
        assertThat(Double.parseDouble(read.header("Claviger-TTL"))).isBetween(500.0, 600.0);
        assertThat(api.delete(record, "If-Match", "W/" + second).status()).isEqualTo(204);
        assertThat(api.delete(record).summary()).isEqualTo("404 no_record");
    }

    @Test
    void H10_aStarNeedsTheRecord_andAListOneOfItsVersions() {
        String record = "record?key=star";
        assertThat(api.put(record, "1", "If-Match", "*").summary()).isEqualTo("412 version_mismatch");
        assertThat(api.delete(record, "If-Match", "*").summary()).isEqualTo("412 version_mismatch");
        assertThat(api.put(record, "1", "If-Match", "\"0\"").status()).isEqualTo(412);
        assertThat(api.put(record, "1", "If-Match", "").status()).isEqualTo(400);
        String first = api.put(record, "1", "If-None-Match", "*").header("ETag");
        String second = api.put(record, "2", "If-Match", "*").header("ETag");
        assertThat(api.put(record, "3", "If-Match", "\"a,b\", ".repeat(2_000) + first)
                        .status())
                .isEqualTo(412);
        assertThat(api.put(record, "3", "If-Match", "*", "Claviger-Fence", "a=1")
                        .summary())
                .isEqualTo("412 not_holding");
        assertThat(api.put(record, "4", "If-Match", first + ", " + second).status())
                .isEqualTo(204);
        assertThat(api.get(record).summary()).isEqualTo("200 4");
        assertThat(api.delete(record, "If-Match", "*").status()).isEqualTo(204);
        assertThat(api.get(record).status()).isEqualTo(404);
    }

    @Test
    void H10_concurrentWritesWithAStarEachTakeEffectOnce(@TempDir Path data) {
        String record = "record?key=stars";
        try (TestServer durable =
                TestServer.builder().http().dataDirectory(data).start()) {
            ApiClient client = new ApiClient(durable.httpUri());
            Supplier<List<String>> writeAll = () -> {
                List<CompletableFuture<Reply>> calls = IntStream.range(0, 8)
                        .mapToObj(i -> client.start("PUT", record, "v" + i, "If-Match", "*", KEY, "k" + i))
                        .toList();
                return calls.stream().map(call -> call.join().header("ETag")).toList();
            };
            client.put(record, "first");
            List<String> versions = writeAll.get();
            assertThat(versions).doesNotHaveDuplicates().doesNotContain("");
            client.put(record, "last");
            assertThat(writeAll.get()).isEqualTo(versions);
            assertThat(client.put(record, "v0", "If-Match", "\"1\", \"2\"", KEY, "k0")
                            .summary())
                    .isEqualTo("422 key_reused");
            assertThat(client.get(record).summary()).isEqualTo("200 last");
        }
    }

    @Test
    void H10_aTagStandsForTheSameBytesInEveryAnswer_andAReadObeysConditions() {
        String record = "record?key=long";
        String value = "x".repeat(10_000);
        String tag = api.put(record, value).header("ETag");
        Reply read = api.call("GET", record, "", "Accept-Encoding", "gzip", "If-Match", "*", "If-None-Match", "\"1\"");
        assertThat(read.header("ETag")).isEqualTo(tag);
        assertThat(read.http().body()).isEqualTo(value);
        for (String known : List.of(tag, "W/" + tag, "\"1\", " + tag, "*")) {
            Reply unchanged = api.call("GET", record, "", "If-None-Match", known);
            assertThat(unchanged.summary()).isEqualTo("304");
            assertThat(unchanged.header("ETag")).isEqualTo(tag);
            assertThat(unchanged.header("Content-Length")).isIn("", "10000");
        }
        assertThat(api.call("GET", record, "", "If-Match", "\"1\"").summary()).isEqualTo("412 version_mismatch");
    }

    @Test
    void K3_aGuardedWriteNeedsItsGrant() {
        String request = newRequest();
        String fence = "orders%2F7=" + api.put(request, "{'name':'orders/7'}").token();
        assertThat(api.put("record?key=g", "1", "Claviger-Fence", fence).status())
                .isEqualTo(204);
        api.delete(request);
        assertThat(api.put("record?key=g", "2", "Claviger-Fence", fence).summary())
                .isEqualTo("412 not_holding");
        assertThat(api.delete("record?key=g", "Claviger-Fence", fence).summary())
                .isEqualTo("412 not_holding");
        assertThat(api.get("record?key=g").summary()).isEqualTo("200 1");
    }

    @Test
    void H6_aWriteWithAKeyTakesEffectOnce_alsoOverARestart(@TempDir Path data) {
        String record = "record?key=once";
        String version;
        try (TestServer before = TestServer.builder().http().dataDirectory(data).start()) {
            ApiClient client = new ApiClient(before.httpUri());
            version = client.put(record, "1", KEY, "k1").header("ETag");
            client.put(record, "2");
        }
        try (TestServer after = TestServer.builder().http().dataDirectory(data).start()) {
            ApiClient client = new ApiClient(after.httpUri());
            assertThat(client.put(record, "1", KEY, "k1").header("ETag")).isEqualTo(version);
            assertThat(client.put(record, "3", KEY, "k1").summary()).isEqualTo("422 key_reused");
            assertThat(client.delete(record, KEY, "k1").summary()).isEqualTo("422 key_reused");
            assertThat(client.get(record).summary()).isEqualTo("200 2");

            assertThat(client.delete(record, KEY, "k2").status()).isEqualTo(204);
            client.put(record, "4");
            assertThat(client.delete(record, KEY, "k2").status()).isEqualTo(204);
            assertThat(client.get(record).summary()).isEqualTo("200 4");
        }
    }

    @Test
    void valuesFromEmptyToTheLimitArriveWhole_withAnyContentType() {
        for (String value : new String[] {"", "a=b&c", "x".repeat(EngineLimits.MAX_VALUE_BYTES)}) {
            api.put("record?key=v", value, "Content-Type", "application/x-www-form-urlencoded");
            assertThat(api.get("record?key=v").http().body()).isEqualTo(value);
        }
    }

    @ParameterizedTest
    @CsvSource({
        "Claviger-Fense, a=1",
        "Claviger_Fence, a=1",
        "X-Claviger-Fence, a=1",
        "claviger-token, 1",
        "Claviger-TTL, 5",
        "If_Match, 1",
        "IfNoneMatch, *",
        "ETag, 1",
        "If-Unmodified-Since, 'Sat, 29 Oct 1994 19:43:31 GMT'",
        "Idempotency_Key, k",
        "X-Idempotency-Key, k",
        "Content-Range, bytes 0-0/5",
        "Content-Encoding, gzip"
    })
    void aWriteIsRefusedIfItWouldIgnoreAHeader(String header, String value) {
        String record = "record?key=" + header;
        api.put(record, "old");
        assertThat(api.put(record, "new", header, value).summary())
                .isEqualToIgnoringCase("400 unknown_field " + header);
        assertThat(api.delete(record, header, value).summary()).isEqualToIgnoringCase("400 unknown_field " + header);
        assertThat(api.get(record).summary()).isEqualTo("200 old");
    }

    @Test
    void aWriteTakesItsHeadersInLowerCase_andThoseOfProxies() {
        String record = "record?key=lower";
        assertThat(api.put(record, "1", "if-none-match", "*", "Content-Encoding", "identity", "X-Request-Id", "7")
                        .status())
                .isEqualTo(204);
    }

    @Test
    void aDeletionIsRefusedIfItWouldIgnoreItsBody() {
        String record = "record?key=body";
        api.put(record, "old");
        assertThat(api.call("DELETE", record, "{\"if_version\":1}").summary())
                .isEqualTo("400 unknown_field if_version");
        assertThat(api.call("DELETE", record, "{}").status()).isEqualTo(204);
    }

    @Test
    void aBadCallIsRefusedWithItsField() {
        String record = "record?key=bad";
        assertThat(Stream.of(
                                api.put("record", ""),
                                api.put("record?key=", ""),
                                api.put("record?key=%FF", ""),
                                api.put(record + "&key=other", ""),
                                api.put(record + "&ttl_seconds=5", ""),
                                api.put(record + "&ttl=0", ""),
                                api.put(record + "&ttl=5s", ""),
                                api.put(record, "", "If-Match", "*, \"1\""),
                                api.put(record, "", "If-Match", "\"1\"", "If-None-Match", "*"),
                                api.delete(record, "If-None-Match", "*"),
                                api.put(record, "", "Claviger-Fence", "a"),
                                api.put(record, "", "Claviger-Fence", "a=1, b=2"),
                                api.put(record, "", "Claviger-Fence", "a=1", "Claviger-Fence", "b=2"),
                                api.put(record, "", KEY, "k".repeat(256)),
                                api.put(record, "x".repeat(EngineLimits.MAX_VALUE_BYTES + 1)))
                        .map(Reply::summary))
                .containsExactly(
                        "400 missing_field key",
                        "400 invalid_value key",
                        "400 malformed_request",
                        "400 duplicate_field key",
                        "400 unknown_field ttl_seconds",
                        "400 invalid_value ttl",
                        "400 invalid_value ttl",
                        "400 invalid_value If-Match",
                        "400 invalid_value If-None-Match",
                        "400 invalid_value If-None-Match",
                        "400 invalid_value Claviger-Fence",
                        "400 invalid_value Claviger-Fence",
                        "400 duplicate_field Claviger-Fence",
                        "400 invalid_value Idempotency-Key",
                        "413 too_large value");
        assertThat(api.get(record).status()).isEqualTo(404);
    }
}
