package io.claviger.cli;

import static io.claviger.fixtures.Await.await;
import static io.claviger.fixtures.server.Identities.identity;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import io.claviger.LockClient;
import io.claviger.RejectedException;
import io.claviger.cli.command.BackendClientFactory;
import io.claviger.client.RemoteConfig;
import io.claviger.engine.Bytes;
import io.claviger.engine.Command;
import io.claviger.engine.EngineObserver;
import io.claviger.engine.Event;
import io.claviger.engine.Origin;
import io.claviger.engine.OwnerKey;
import io.claviger.engine.Rejection;
import io.claviger.engine.SessionKind;
import io.claviger.fixtures.Program;
import io.claviger.fixtures.server.Identities;
import io.claviger.fixtures.server.TestCluster;
import io.claviger.fixtures.server.TestServer;
import io.claviger.internal.failure.AccessDenialReason;
import io.claviger.internal.failure.Reasons;
import io.claviger.kv.Value;
import io.claviger.server.durable.LogRecovery;
import io.claviger.server.limits.MemoryPlan;
import io.claviger.server.security.Security;
import io.claviger.server.sequencer.InMemorySequencer;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

/** Tests the warnings near a limit of records, and the refusals at it. */
@Tag("full")
class RecordLimitsTest {
    private static final int MIB = 1 << 20;
    private static final String REMEDY = "claviger once forget --prefix P --older-than 90d";
    private static final String HEAP_LIMIT = "their limit of 1 MiB (a quarter of the server's heap)";

    private final Logger logger = (Logger) LoggerFactory.getLogger("io.claviger.server.RecordLimitLogger");
    private final List<String> log = new CopyOnWriteArrayList<>();
    private final AppenderBase<ILoggingEvent> appender = new AppenderBase<>() {
        @Override
        protected void append(ILoggingEvent event) {
            log.add(event.getLevel() + " " + event.getFormattedMessage());
        }
    };

    @TempDir
    private Path folder;

    @BeforeEach
    void collect() {
        appender.start();
        logger.setLevel(Level.INFO);
        logger.addAppender(appender);
    }

    @AfterEach
    void logAsBefore() {
        logger.detachAppender(appender);
        logger.setLevel(null);
    }

    /** Returns a server whose records may take 1 MiB. */
    private static TestServer.Builder small() {
        return TestServer.builder().memory(new MemoryPlan(4 * MIB)).maxConnections(40);
    }

    /** Writes 40 records that take a little more than a part of 1 MiB. */
    private static void fill(LockClient client, String prefix, int percent) {
        for (int i = 0; i < 40; i++) {
            client.keyValues().put(prefix + i, Value.bytes(new byte[MIB * percent / 4_000]));
        }
    }

    private static LockClient connect(String url, String identity) {
        return RemoteConfig.parse(url).toBuilder()
                .password(Identities.password(identity))
                .build()
                .connect();
    }

    private Program.Result claviger(TestServer server, String... words) throws Exception {
        Map<String, String> environment = Map.of("HOME", folder.toString(), "CLAVIGER_URL", server.url());
        return InProcessCli.start(new BackendClientFactory(), environment, words)
                .result();
    }

    private static HttpResponse<String> send(HttpRequest.Builder request) throws Exception {
        return HttpClient.newHttpClient().send(request.build(), BodyHandlers.ofString());
    }

    private static HttpRequest.Builder request(TestServer server, String path) {
        return HttpRequest.newBuilder(URI.create(server.httpUri() + path));
    }

    private static String get(TestServer server, String path, String identity) throws Exception {
        return send(request(server, path).header("Authorization", "Bearer " + Identities.password(identity)))
                .body();
    }

    @Test
    void statusAndDoctorWarnFrom80Percent_andKeepTheirExitStatus() throws Exception {
        try (TestServer server = small().start();
                LockClient client = LockClient.connect(server.url())) {
            fill(client, "r", 79);
            assertThat(claviger(server, "status").out()).doesNotContain("records");
            int healthy = claviger(server, "doctor").status();

            fill(client, "r", 80);
            Program.Result status = claviger(server, "status");
            assertThat(status.status()).isZero();
            assertThat(status.out())
                    .contains("warning      The records use 80 % of " + HEAP_LIMIT, REMEDY, "--keep 90d", "-Xmx");
            assertThat(claviger(server, "status", "--json").out())
                    .contains("\"full\":[]", "\"record_warnings\":[\"The records use 80 %");

            for (int percent : List.of(80, 99)) {
                fill(client, "r", percent);
                Program.Result doctor = claviger(server, "doctor");
                assertThat(doctor.out()).contains("\nwarn   The records use " + percent + " %");
                assertThat(doctor.status()).as(doctor.out()).isEqualTo(healthy);
            }
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aRefusalNamesTheHeap_andKeepsItsReasonAndStatuses(boolean durable) throws Exception {
        TestServer.SequencerFactory sequencer = loop -> durable
                ? LogRecovery.start(
                        loop,
                        folder.resolve("data"),
                        Duration.ofMinutes(10),
                        Throwable::printStackTrace,
                        EngineObserver.NONE,
                        MemoryPlan.OF_PROCESS)
                : new InMemorySequencer(loop);
        try (TestServer server =
                        TestServer.builder().http().sequencer(sequencer).start();
                LockClient client = LockClient.connect(server.url())) {
            server.submit(new Command.LimitMemory(MIB, Long.MAX_VALUE));
            fill(client, "r", 95);
            String[] parts = {"the records have reached " + HEAP_LIMIT, REMEDY, "-Xmx"};
            String large = "x".repeat(48 * 1024);

            assertThatThrownBy(() -> client.keyValues().put("more", Value.text(large)))
                    .isInstanceOf(RejectedException.class)
                    .matches(refusal -> Reasons.has(refusal, Rejection.TOO_MANY_RECORDS))
                    .hasMessageContainingAll(parts)
                    .hasMessageNotContaining("000");
            Program.Result put = claviger(server, "kv", "put", "more", large);
            assertThat(put.err().replaceAll("\\s+", " ")).contains(parts);
            assertThat(put.status()).isEqualTo(123);
            HttpResponse<String> response =
                    send(request(server, "/api/v1/record?key=more").PUT(BodyPublishers.ofString(large)));
            assertThat(response.statusCode()).isEqualTo(507);
            assertThat(response.body()).contains("memory_full").contains(parts);

            assertThat(send(request(server, "/health/ready")).body()).isEqualTo("{\"status\": \"ready\"}");
            assertThat(send(request(server, "/metrics")).body())
                    .contains(
                            "claviger_records_nearly_full{limit=\"heap\"} 1",
                            "claviger_records_nearly_full{limit=\"count\"} 0",
                            "claviger_full{resource=\"records\"} 0");
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 300_000})
    void aLimitThatNoHeapRaises_isNamedWithoutTheHeap(int valueBytes) throws Exception {
        String limit = "their limit of " + (valueBytes == 0 ? "1,000,000 records" : "256 MiB") + ". ";
        try (TestServer server = TestServer.builder()
                .sequencer(loop -> new InMemorySequencer(loop, EngineObserver.NONE, new MemoryPlan(2048L * MIB)))
                .start()) {
            server.submit(new Command.OpenSession(7, SessionKind.KEPT, 0, new OwnerKey(1, 2), "", ""));
            Bytes value = Bytes.copyOf(new byte[valueBytes]);
            server.query(machine -> {
                Event reply;
                do {
                    Command put = new Command.PutRecord(
                            Origin.unnumbered(7),
                            Integer.toString(machine.recordCount(), 36),
                            value,
                            0,
                            Command.ANY_VERSION,
                            Optional.empty());
                    reply = machine.apply(machine.lastIndex() + 1, machine.nowNanos(), put)
                            .get(0);
                } while (reply instanceof Event.RecordPut);
                return reply;
            });

            try (LockClient client = LockClient.connect(server.url())) {
                assertThatThrownBy(() -> client.keyValues().put("one more", Value.bytes(new byte[valueBytes])))
                        .hasMessageContainingAll(limit, REMEDY)
                        .hasMessageNotContaining("heap");
            }
            assertThat(claviger(server, "status").out()).contains(limit, REMEDY).doesNotContain("-Xmx");
        }
    }

    @Test
    void theLimitOfAnIdentityIsShownToItAndToReadersOfAll() throws Exception {
        try (TestServer server = TestServer.builder()
                        .http()
                        .identities(folder, limited("billing"), limited("hr"), identity("ops", "*=read"))
                        .start();
                LockClient billing = connect(server.url(), "billing")) {
            fill(billing, "billing/", 85);
            String warning = "The records of billing use 85 % of their limit of 1 MiB (record-bytes)";

            assertThat(get(server, "/api/v1/record-warnings", "billing")).contains(warning, "access file");
            assertThat(get(server, "/api/v1/record-warnings", "ops"))
                    .contains(warning)
                    .doesNotContain("heap");
            assertThat(get(server, "/api/v1/record-warnings", "hr")).doesNotContain("billing");
            assertThat(get(server, "/metrics", "ops")).contains("claviger_records_nearly_full{limit=\"identity\"} 1");
            assertThatThrownBy(() -> billing.keyValues().put("billing/more", Value.bytes(new byte[MIB / 5])))
                    .matches(refusal -> Reasons.has(refusal, AccessDenialReason.LIMIT))
                    .hasMessageContainingAll(
                            "billing has reached its limit (record-bytes: 1048576)", REMEDY, "access file");
        }
    }

    private static String limited(String name) {
        return identity(name, name + "/*=write") + "  limits: {record-bytes: 1MiB}\n";
    }

    @Test
    void theRefusalAtTheReserveNamesTheLimit() {
        try (TestServer server = small().identities(folder, identity("billing", "billing/*=write"))
                        .start();
                LockClient billing = connect(server.url(), "billing")) {
            fill(billing, "billing/", 85);
            assertThatThrownBy(() -> billing.keyValues().put("billing/more", Value.bytes(new byte[MIB / 16])))
                    .matches(refusal -> Reasons.has(refusal, AccessDenialReason.LIMIT))
                    .hasMessageContainingAll("its share", "1 MiB (a quarter of the server's heap)", REMEDY, "-Xmx");
        }
    }

    @Test
    void theLogWarnsOnceForEachCrossing_andAfterARestart() {
        try (TestServer server = small().dataDirectory(folder).start()) {
            try (LockClient client = LockClient.connect(server.url())) {
                for (int percent : List.of(85, 50, 85)) {
                    int before = log.size();
                    fill(client, "r", percent);
                    await().until(() -> log.size() > before);
                }
            }
            server.restart();
            await().until(() -> log.size() >= 4);
            assertThat(log).map(line -> line.substring(0, 4)).containsExactly("WARN", "INFO", "WARN", "WARN");
            assertThat(log.get(3)).contains("The records use 85 % of " + HEAP_LIMIT, REMEDY);
        }
    }

    @Test
    void theLogStaysQuietWhileTheUseVariesAroundTheThreshold() {
        try (TestServer server = TestServer.builder()
                        .identities(folder, limited("billing"), limited("hr"))
                        .start();
                LockClient billing = connect(server.url(), "billing");
                LockClient hr = connect(server.url(), "hr")) {
            fill(billing, "billing/", 85);
            await().until(() -> log.size() >= 1);
            // Each line about hr shows that the server has looked again.
            fill(billing, "billing/", 75);
            fill(hr, "hr/", 85);
            await().until(() -> log.size() >= 2);
            fill(billing, "billing/", 85);
            fill(hr, "hr/", 50);
            await().until(() -> log.stream().anyMatch(line -> line.startsWith("INFO The records of hr")));
            assertThat(log).filteredOn(line -> line.contains("billing")).hasSize(1);
        }
    }

    @Test
    void eachNodeOfAClusterLogsTheWarning() throws Exception {
        Security security = Security.builder()
                .accessFile(Files.writeString(folder.resolve("access.yaml"), limited("billing")))
                .build();
        try (TestCluster cluster = TestCluster.of(3, folder)
                        .config((name, config) -> config.security(security))
                        .start();
                LockClient billing = connect(cluster.url(), "billing")) {
            fill(billing, "billing/", 85);
            await().until(() -> log.size() >= 3);
            assertThat(log).hasSize(3).allMatch(line -> line.startsWith("WARN The records of billing use 8"));
        }
    }
}
