package io.claviger.postgresql;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.LockClient;
import io.claviger.engine.Command;
import io.claviger.engine.Origin;
import io.claviger.internal.text.JobAndPoolNames;
import io.claviger.kv.Entry;
import io.claviger.kv.KeyValueStore;
import io.claviger.kv.Value;
import io.claviger.wire.ClientFrame;
import io.claviger.wire.Request;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the reads of jobs' records that share a query. */
class SharedReadsTest {
    private static final String JOB = JobAndPoolNames.ONCE_PREFIX + "ä \"\\{,}/";

    private final TestPostgres server = TestPostgres.shared();

    private static Request.ReadRecord read(String key) {
        return new Request.ReadRecord(1, key, true);
    }

    @Test
    void P14_onlyReadsOfJobsOvertake_andAHeartbeatGoesBeforeTheRest() {
        PostgresRequestQueue queue = new PostgresRequestQueue();
        Request delete = new Request.Apply(2, new Command.DeleteRecord(Origin.NONE, JOB + "d", 0, Optional.empty()));
        queue.add(
                new ClientFrame(1, 0, List.of(read(JOB + "b"), delete, read(JOB + "d"), read("own"), read(JOB + "c"))));
        assertThat(queue.readsToShareWith(read(JOB + "a")))
                .containsExactly(read(JOB + "a"), read(JOB + "b"), read(JOB + "c"));

        queue.removeAnswered(Set.of(read(JOB + "a"), read(JOB + "c")));
        queue.add(new ClientFrame(2, 0, List.of(new Request.Apply(0, new Command.RenewSession(Origin.NONE)))));
        PostgresRequestQueue.WorkBatch work = Objects.requireNonNull(queue.take(0, 0, 0));
        assertThat(work.heartbeat()).isEqualTo(2);
        assertThat(work.next()).isEqualTo(read(JOB + "b"));
        assertThat(queue.size()).isEqualTo(3);
    }

    @ParameterizedTest
    @CsvSource({"30, 64", "1000, 8"})
    void P14_aQueryHasALimitOfKeys(int keyLength, int shared) {
        Request.ReadRecord read = read(JOB + "k".repeat(keyLength - JOB.length()));
        PostgresRequestQueue queue = new PostgresRequestQueue();
        queue.add(new ClientFrame(1, 0, Collections.<Request>nCopies(100, read)));
        assertThat(queue.readsToShareWith(read)).hasSize(shared);
    }

    @ParameterizedTest
    @CsvSource({"5000, 3", "60000, 1"})
    void P14_largeValuesEndAResponse_andAllReadsGetTheirs(int bytes, int answered) throws Exception {
        String schema = server.install();
        Value large = Value.bytes(new byte[bytes]);
        List<String> keys =
                IntStream.range(0, 20).mapToObj(number -> JOB + number).toList();
        try (LockClient client = server.config(schema).build().connect();
                DatabaseConnection database = DatabaseConnection.open(server.settings(schema))) {
            keys.forEach(key -> client.keyValues().put(key, large));
            assertThat(PostgresQueryHandler.readTogether(
                            database, keys.stream().map(SharedReadsTest::read).toList()))
                    .containsOnlyKeys(keys.stream()
                            .limit(answered)
                            .map(SharedReadsTest::read)
                            .toList());
            assertThat(keys.stream().map(client.keyValues()::getAsync).toList())
                    .allMatch(read -> read.join().orElseThrow().value().equals(large));
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2})
    void P14_aReadSeesTheWritesBeforeIt(int oldSchema) {
        assertOrder(server.config(oldSchema == 0 ? server.install() : server.install(oldSchema)));
    }

    @Test
    @Tag("full")
    void P14_aReadSeesTheWritesBeforeIt_throughPgBouncer() {
        try (TestPostgres pooler = server.startPgBouncer()) {
            assertOrder(TestPostgres.config(pooler.url(), server.install()));
        }
    }

    private static void assertOrder(PostgresConfig.Builder config) {
        try (LockClient client = TestPostgres.connectQuietly(config)) {
            KeyValueStore store = client.keyValues();
            List<CompletableFuture<Optional<Entry>>> reads = new ArrayList<>();
            List<Optional<String>> expected = new ArrayList<>();
            for (int number = 0; number < 100; number++) {
                String key = JOB + number % 10;
                reads.add(store.getAsync(key));
                store.putAsync(key, Value.text("v" + number));
                reads.add(store.getAsync(key));
                store.deleteAsync(key);
                expected.addAll(List.of(Optional.empty(), Optional.of("v" + number)));
            }
            assertThat(reads.stream()
                            .map(read -> read.join().map(entry -> entry.value().asText())))
                    .containsExactlyElementsOf(expected);
        }
    }
}
