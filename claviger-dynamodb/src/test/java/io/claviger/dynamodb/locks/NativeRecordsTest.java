package io.claviger.dynamodb.locks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.claviger.Lease;
import io.claviger.RejectedException;
import io.claviger.dynamodb.items.DynamoItem;
import io.claviger.dynamodb.items.InMemoryItemStore;
import io.claviger.dynamodb.items.NativeItemLayout;
import io.claviger.kv.Entry;
import io.claviger.kv.KeyValueStore;
import io.claviger.kv.ListOptions;
import io.claviger.kv.PutOptions;
import io.claviger.kv.Value;
import io.claviger.once.FailedAttemptStore;
import io.claviger.once.JobRun;
import io.claviger.once.JobRuns;
import io.claviger.once.Once;
import java.math.BigDecimal;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.StreamSupport;
import org.junit.jupiter.api.Test;

/** Tests the items and the costs of records in the layout native. */
@SuppressWarnings("MemberName")
class NativeRecordsTest extends VirtualTimeFixture {
    private static final Value X = Value.text("x");
    private static final String ITEM = InMemoryItemStore.RECORDS + "k";

    private final KeyValueStore store = a.keyValues();

    NativeRecordsTest() {
        super(NativeItemLayout::new);
    }

    @Test
    void K7_eachIterationScansOnce_andPassesEmptyPages() {
        List<String> keys = IntStream.rangeClosed(0, ListOptions.MAX_LIMIT)
                .mapToObj(i -> "r/" + i)
                .sorted()
                .toList();
        keys.forEach(key -> store.put(key, X));

        assertThat(StreamSupport.stream(store.entries("r/").spliterator(), false)
                        .map(Entry::key)
                        .toList())
                .isEqualTo(keys);
        done(store.forEachEntryAsync("r/", entry -> {}));
        assertThat(store.list("r/777").entries()).hasSize(1);
        assertThat(tableOfA.scans()).isEqualTo(3);
    }

    @Test
    void jobsAndPoolsNeverScan() throws InterruptedException {
        Instant now = Instant.ofEpochMilli(space.time.wallMillis());
        Once job = a.onceAt("job", now, now.plusSeconds(3_600)).withClock(Clock.fixed(now, ZoneOffset.UTC));
        assertThat(job.run(attempt -> {})).isTrue();
        assertThat(job.run(attempt -> {})).isFalse();
        a.pool("pool", List.of("x")).acquire().release();
        assertThat(tableOfA.scans()).isZero();
    }

    @Test
    void K5_theTimeToLiveDeletesOnlyRecordsThatEndedADayAgo() {
        store.put("k", X, PutOptions.timeToLive(Duration.ofSeconds(1)));
        store.put("kept", X, PutOptions.timeToLive(Duration.ofSeconds(1)));
        store.put("kept", X);
        pass(Duration.ofHours(23));
        assertThat(space.items.deleteExpired(space.time.wallMillis())).isZero();
        assertThat(store.list("").entries()).extracting(Entry::key).containsExactly("kept");
        pass(Duration.ofHours(2));
        assertThat(space.items.deleteExpired(space.time.wallMillis())).isOne();
        assertThat(store.get("kept")).isPresent();
    }

    @Test
    void aNewerFormatIsNeitherReadNorOverwritten() {
        long version = store.put("k", X).version();
        DynamoItem newer = item(ITEM).with("recordFormat", BigDecimal.valueOf(2));
        space.items.put(ITEM, newer);
        KeyValueStore guarded = store.ifHolding(take(a, "lock"));

        assertThat(List.<CompletableFuture<?>>of(
                        store.getAsync("k"),
                        store.listAsync(""),
                        store.deleteAsync("k"),
                        store.atomicPutAsync("k", X, version),
                        guarded.atomicPutAsync("k", X, version)))
                .allSatisfy(call -> assertThat(failure(call))
                        .isInstanceOf(RejectedException.class)
                        .hasMessageContaining("Upgrade Claviger"));
        assertThat(item(ITEM)).isEqualTo(newer);
    }

    @Test
    void aKeyLeavesRoomForThePrefix_andJsonKeepsItsText() {
        String longest = "é".repeat(1_013);
        Value json = Value.json("{ \"b\": 2.50, \"a\": 1 }");
        store.put(longest, json);
        assertThat(store.get(longest).orElseThrow().value().asText()).isEqualTo(json.asText());
        assertThatThrownBy(() -> store.put(longest + "x", X)).hasMessageContaining("at most 2026 bytes");
    }

    @Test
    void theAttemptOfACrashedHolderIsAbandoned_evenWithoutATakeover() {
        done(a.once("job", "k").begin(take(a, "job")));
        tableOfA.silent(true);
        passSeconds(60);

        assertThat(b.holders("job")).as("for a client that only locks").isEmpty();
        assertThat(JobRuns.of(b).get("job", "k").orElseThrow().state()).isEqualTo(JobRun.State.ABANDONED);
    }

    @Test
    void I4_thePoolOfACrashedHolderIsIdle() throws InterruptedException {
        a.pool("pool", List.of("x")).acquire();
        assertThat(b.pool("pool", List.of("x")).holders()).containsOnlyKeys("x");
        tableOfA.silent(true);
        passSeconds(60);

        assertThat(b.pool("pool", List.of("x")).holders()).isEmpty();
        assertThat(done(b.pool("pool", List.of("y")).acquireAsync()).item()).isEqualTo("y");
    }

    @Test
    void aClientThatOnlyLocksGivesNoGraceAfterAnOutage() {
        take(a, "job");
        CompletableFuture<Lease> next = queue(b, "job");
        tableOfA.silent(true);
        tableOfB.silent(true);
        passSeconds(60);
        tableOfB.silent(false);
        passSeconds(3);
        assertThat(next).isCompleted();
    }

    @Test
    void K7_aThrottledScanGoesOnAtItsPage_butNotForEver() {
        IntStream.range(0, 25).forEach(i -> store.put("r/" + i, X));
        tableOfA.throttlePages(3);
        var listing = store.listAsync("r/");
        passSeconds(10);
        assertThat(done(listing).entries()).hasSize(25);
        assertThat(tableOfA.scans()).isOne();

        tableOfA.throttlePages(Integer.MAX_VALUE);
        var hopeless = store.listAsync("r/");
        passSeconds(60);
        assertThat(failure(hopeless)).hasMessageContaining("throttled");
    }

    @Test
    void O39_aNameWithTooManyBytesForFailedAttemptsHasNoneToForget() {
        String name = "倉".repeat(669);
        assertThat(JobRuns.of(a).forget(name, "1")).isFalse();
        new FailedAttemptStore(store).forget(name, "1");
        assertThat(tableOfA.reads).hasSize(1);
    }
}
