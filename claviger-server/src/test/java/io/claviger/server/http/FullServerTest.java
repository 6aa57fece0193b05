package io.claviger.server.http;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import io.claviger.engine.Bytes;
import io.claviger.engine.Command;
import io.claviger.engine.EngineLimits;
import io.claviger.engine.Event;
import io.claviger.engine.Origin;
import io.claviger.engine.Rejection;
import io.claviger.fixtures.RawSocket;
import io.claviger.fixtures.server.TestConnection;
import io.claviger.fixtures.server.TestServer;
import io.claviger.server.LdlmConfig;
import io.claviger.wire.ResourceShortage;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests what operators and the clients of each protocol see of a server whose disk or memory is full. */
@SuppressWarnings("NullAway.Init") // The fields are set before each test.
class FullServerTest {
    @TempDir
    Path data;

    private TestServer server;

    @BeforeEach
    void start() {
        server = TestServer.builder()
                .http()
                .ldlm(LdlmConfig.DEFAULT.withKeepOnDisconnect(true))
                .sequencer(Shortages.durable(data))
                .start();
    }

    @AfterEach
    void stop() {
        server.close();
    }

    private RestClient http() {
        return new RestClient(server.httpUri());
    }

    private HttpResponse<String> get(String path) {
        return http().send("GET", path, "");
    }

    @ParameterizedTest
    @EnumSource(names = {"DISK", "MEMORY", "RECORDS"})
    void statusHealthAndMetricsNameWhatIsFull(ResourceShortage resource) {
        String metric = "claviger_full{resource=\"" + resource.word() + "\"} ";
        try (TestConnection admin = TestConnection.administer(server.text(), "")) {
            Shortages.fill(server, resource);
            assertThat(admin.status().full()).containsExactly(resource.word());
            HttpResponse<String> ready = get("/health/ready");
            assertThat(ready.statusCode()).isEqualTo(503);
            assertThat(RestClient.json(ready).get("full").getAsString()).isEqualTo(resource.word());
            assertThat(RestClient.json(ready).get("message").getAsString()).isEqualTo(resource.message());
            assertThat(http().send("HEAD", "/health/ready", "").statusCode()).isEqualTo(503);
            assertThat(get("/metrics").body()).contains(metric + "1");

            Shortages.free(server);
            assertThat(admin.status().full()).isEmpty();
            assertThat(get("/health/ready").statusCode()).isEqualTo(200);
            assertThat(get("/metrics").body()).contains(metric + "0");
        }
    }

    @Test
    void oneHostThatUsesUpItsShareIsReported_andTheServerStaysReady() throws IOException {
        Shortages.limit(server, EngineLimits.MAX_RECORD_BYTES, 20_000);
        try (TestConnection admin = TestConnection.administer(server.text(), "");
                RawSocket client = new RawSocket(server.text())) {
            assertThat(admin.status().full()).isEmpty();
            client.ask(".session");
            String response = "ok";
            for (int i = 0; response.startsWith("ok"); i++) {
                response = client.ask("lock,name:n" + i + ",id:1");
            }
            assertThat(response).isEqualTo("err,no memory,id:1");
            assertThat(admin.status().full()).containsExactly("share");
            HttpResponse<String> ready = get("/health/ready");
            assertThat(ready.statusCode()).isEqualTo(200);
            assertThat(RestClient.json(ready).get("message").getAsString()).isEqualTo(ResourceShortage.SHARE.message());
            assertThat(get("/metrics").body())
                    .contains("claviger_full{resource=\"share\"} 1", "claviger_full{resource=\"memory\"} 0");
        }
    }

    @Test
    void L20_aRecordIsDeletedOnAFullDisk_onEveryRoute() throws Exception {
        HttpClient client = HttpClient.newHttpClient();
        for (String key : List.of("plain", "If-Match", "Idempotency-Key", "native")) {
            assertThat(client.send(record(key).PUT(BodyPublishers.noBody()).build(), BodyHandlers.discarding())
                            .statusCode())
                    .isEqualTo(204);
        }
        Shortages.fill(server, ResourceShortage.DISK);

        for (HttpRequest.Builder call : List.of(
                record("plain"),
                record("If-Match").header("If-Match", "*"),
                record("Idempotency-Key").header("Idempotency-Key", "once"))) {
            assertThat(client.send(call.DELETE().build(), BodyHandlers.discarding())
                            .statusCode())
                    .isEqualTo(204);
        }
        try (TestConnection session = TestConnection.open(server.text(), 0)) {
            assertThat(session.apply(
                            new Command.DeleteRecord(Origin.NONE, "native", Command.ANY_VERSION, Optional.empty())))
                    .isInstanceOf(Event.RecordDeleted.class);
        }

        assertThat(client.send(record("native").build(), BodyHandlers.discarding())
                        .statusCode())
                .isEqualTo(404);
        assertThat(client.send(record("new").PUT(BodyPublishers.noBody()).build(), BodyHandlers.discarding())
                        .statusCode())
                .isEqualTo(507);
        for (String check : List.of("/health/ready", "/health/serving", "/node/ready")) {
            assertThat(get(check).body()).contains("disk full");
        }
    }

    private HttpRequest.Builder record(String key) {
        return HttpRequest.newBuilder(
                URI.create("http://127.0.0.1:" + server.http().getPort() + "/api/v1/record?key=" + key));
    }

    @Test
    void aWriteIsRefusedForLackOfMemory_notForTheNumberOfRecords() {
        try (TestConnection client = TestConnection.open(server.text(), 0)) {
            Shortages.fill(server, ResourceShortage.MEMORY);
            Event response = client.apply(
                    new Command.PutRecord(Origin.NONE, "k", Bytes.EMPTY, 0, Command.ANY_VERSION, Optional.empty()));
            assertThat(((Event.Rejected) response).reason()).isEqualTo(Rejection.NO_MEMORY);
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"DISK", "MEMORY", "RECORDS"})
    void theProbeOfTheHelmChartKeepsAFullServerInService(ResourceShortage resource) throws IOException {
        Path chart = Path.of(System.getProperty("claviger.root", ".."), "deploy/helm/templates/claviger.yaml");
        Matcher probe = Pattern.compile("(?s)readinessProbe:.*?path: \\{\\{ ternary \"(\\S+)\" \"(\\S+)\"")
                .matcher(Files.readString(chart));
        assertThat(probe.find()).isTrue();
        Shortages.fill(server, resource);
        assertThat(get(probe.group(1)).statusCode()).as("the probe of a node").isEqualTo(200);
        HttpResponse<String> response = get(probe.group(2));
        assertThat(response.statusCode()).isEqualTo(200);
        assertThat(response.body()).contains(resource.message());
    }

    @ParameterizedTest
    @CsvSource({"DISK, no storage", "MEMORY, no memory"})
    void L9_aTextClientLearnsTheCause_andItsConnectionRecovers(ResourceShortage resource, String cause)
            throws IOException {
        Shortages.fill(server, resource);
        try (RawSocket single = new RawSocket(server.text());
                RawSocket session = new RawSocket(server.text())) {
            assertThat(single.ask("lock,name:a")).isEqualTo("err," + cause);
            assertThat(session.ask(".session")).isEqualTo("session");
            assertThat(session.ask("lock,name:a,id:1\nlock,name:b,id:2")).isEqualTo("err," + cause + ",id:1");
            assertThat(session.line()).isEqualTo("err," + cause + ",id:2");
            Shortages.free(server);
            assertThat(session.ask("lock,name:a,id:3")).startsWith("ok,id:3");
        }
    }

    @ParameterizedTest
    @CsvSource({"DISK, disk is full", "MEMORY, memory"})
    void L9_anLdlmClientLearnsTheCause_andItsSessionRecovers(ResourceShortage resource, String cause) {
        Shortages.fill(server, resource);
        RestClient client = http();
        client.open();
        assertThat(RestClient.errorMessage(client.ask("/v1/lock", "{\"name\":\"a\"}")))
                .contains(cause);
        Shortages.free(server);
        assertThat(client.lock("a")).isNotEmpty();
    }

    @ParameterizedTest
    @CsvSource({"DISK", "MEMORY"})
    void anLdlmHolderRenewsAndUnlocksOverANewSession(ResourceShortage resource) {
        RestClient first = http();
        first.open();
        String key = first.ask("/v1/lock", "{\"name\":\"a\",\"lock_timeout_seconds\":600}")
                .get("key")
                .getAsString();
        first.send("DELETE", "/session", "");
        Shortages.fill(server, resource);

        RestClient next = http();
        next.open();
        JsonObject renewed =
                next.ask("/v1/renew", "{\"name\":\"a\",\"key\":\"" + key + "\",\"lock_timeout_seconds\":600}");
        assertThat(renewed.get("locked").getAsBoolean()).as("%s", renewed).isTrue();
        assertThat(next.unlock("a", key).get("unlocked").getAsBoolean()).isTrue();
    }
}
