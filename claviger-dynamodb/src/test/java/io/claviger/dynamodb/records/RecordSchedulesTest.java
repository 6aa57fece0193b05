package io.claviger.dynamodb.records;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.LockClient;
import io.claviger.dynamodb.DynamoConfig;
import io.claviger.dynamodb.DynamoLayout;
import io.claviger.dynamodb.items.DynalockItemLayout;
import io.claviger.dynamodb.items.DynalockRecord;
import io.claviger.dynamodb.items.DynamoLockTable;
import io.claviger.dynamodb.items.InMemoryItemStore;
import io.claviger.dynamodb.items.LockItemLayout;
import io.claviger.dynamodb.items.NativeItemLayout;
import io.claviger.dynamodb.locks.DynamoBackend;
import io.claviger.dynamodb.locks.DynamoSettings;
import io.claviger.dynamodb.locks.SameThreadEventLoop;
import io.claviger.dynamodb.locks.SeededRandom;
import io.claviger.dynamodb.locks.TableFeatures;
import io.claviger.dynamodb.locks.UnreliableLockTable;
import io.claviger.dynamodb.locks.UnreliableLockTable.Fate;
import io.claviger.test.VirtualTime;
import io.claviger.testkit.Effort;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Several clients write records over an unreliable network, with and without a lock. No write may be lost or take
 * effect twice, and a lost answer must not look like a write of another client (K1 to K4, S8).
 */
@SuppressWarnings("MemberName")
@Tag("random")
@ParameterizedClass
@EnumSource(names = {"NATIVE", "DYNALOCK"})
class RecordSchedulesTest {
    private static final int RUNS = Effort.times(20);
    private static final int CLIENTS_OF_A_KIND = 3;
    private static final int ROUGH_PERCENT = 40;

    private final Map<Fate, Integer> accidents = new EnumMap<>(Fate.class);

    private final boolean isNative;

    RecordSchedulesTest(DynamoLayout layout) {
        isNative = layout == DynamoLayout.NATIVE;
    }

    @Test
    void K2_K3_K4_S8_whatWasConfirmedIsDoneOnce_andTheRestPerhaps() {
        int counted = 0;
        int guarded = 0;
        for (int seed = 1; seed <= RUNS; seed++) {
            List<RecordWriter> writers = run(seed);
            counted += confirmed(writers, RecordWriter.Counting.class);
            guarded += confirmed(writers, RecordWriter.Guarded.class);
        }
        int half = RUNS * CLIENTS_OF_A_KIND * RecordWriter.WRITES / 2;
        assertThat(counted).as("most come to an end").isGreaterThan(half);
        assertThat(guarded).as("most come to an end").isGreaterThan(half);
        assertThat(accidents).as("each accident happened").containsOnlyKeys(Fate.values());
    }

    private List<RecordWriter> run(long seed) {
        VirtualTime time = new VirtualTime();
        time.suspend(Duration.ofDays(20_454));
        InMemoryItemStore items =
                new InMemoryItemStore(isNative ? DynamoLockTable.KEY : DynalockRecord.ID).datedBy(time);
        List<RecordWriter> writers = new ArrayList<>();
        List<UnreliableLockTable> tables = new ArrayList<>();
        for (int i = 0; i < CLIENTS_OF_A_KIND; i++) {
            for (int kind = 0; kind < 4; kind++) {
                UnreliableLockTable table = new UnreliableLockTable(items, time).readingConsistently();
                table.rough(ROUGH_PERCENT, seed * 100 + i * 10L + kind);
                tables.add(table);
                LockClient client = client(table, items, time, seed * 100 + i * 10L + kind);
                writers.add(
                        switch (kind) {
                            case 0 -> new RecordWriter.Counting(client);
                            case 1 -> new RecordWriter.Plain(client);
                            case 2 -> new RecordWriter.Alone(client, i);
                            default -> new RecordWriter.Guarded(client);
                        });
            }
        }
        writers.forEach(RecordWriter::go);
        for (int second = 0;
                second < 1_200 && writers.stream().anyMatch(each -> each.ended < RecordWriter.WRITES);
                second++) {
            time.advance(Duration.ofSeconds(1));
            if (second % 20 == 0) {
                items.deleteExpired(time.wallMillis());
            }
        }
        // Late requests arrive.
        time.advance(Duration.ofSeconds(30));
        check(seed, items, writers);
        tables.forEach(table -> table.happened.forEach((fate, count) -> accidents.merge(fate, count, Integer::sum)));
        return writers;
    }

    private LockClient client(UnreliableLockTable table, InMemoryItemStore items, VirtualTime time, long seed) {
        DynamoSettings settings = new DynamoSettings("client", DynamoConfig.DEFAULT_LEASE.toNanos(), 5, Runnable::run);
        LockItemLayout layout = isNative ? new NativeItemLayout(time) : new DynalockItemLayout(time, true);
        return LockClient.over(new DynamoBackend(
                settings,
                table,
                layout,
                time,
                new SameThreadEventLoop(),
                new SeededRandom(seed),
                TableFeatures.records(layout, new UnreliableKeyValueTable(table, items))));
    }

    private static int confirmed(List<RecordWriter> writers, Class<? extends RecordWriter> kind) {
        return writers.stream()
                .filter(kind::isInstance)
                .mapToInt(each -> each.versions.size())
                .sum();
    }

    private void check(long seed, InMemoryItemStore items, List<RecordWriter> writers) {
        for (Class<? extends RecordWriter> counting :
                List.of(RecordWriter.Counting.class, RecordWriter.Guarded.class)) {
            List<RecordWriter> these =
                    writers.stream().filter(counting::isInstance).toList();
            int done = confirmed(writers, counting);
            int perhaps = these.stream().mapToInt(each -> each.uncertain).sum();
            String count = items.peek((isNative ? InMemoryItemStore.RECORDS : "") + these.get(0).key)
                    .map(item -> item.text(DynalockRecord.PAYLOAD, ""))
                    .orElse("0");
            assertThat(Integer.parseInt(count)).as("seed %s", seed).isBetween(done, done + perhaps);
        }
        for (RecordWriter each : writers) {
            assertThat(each.ended).as("seed %s, %s", seed, each.key).isEqualTo(RecordWriter.WRITES);
            assertThat(each.violations).as("seed %s", seed).isEmpty();
            assertThat(each.versions).as("seed %s", seed).isSorted();
            List<Long> all = writers.stream()
                    .filter(other -> other.key.equals(each.key))
                    .flatMap(other -> other.versions.stream())
                    .toList();
            assertThat(all).as("seed %s", seed).doesNotHaveDuplicates();
        }
        assertThat(items.violations()).as("seed %s", seed).isEmpty();
    }
}
