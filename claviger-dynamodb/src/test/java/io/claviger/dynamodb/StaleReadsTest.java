package io.claviger.dynamodb;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.kv.Entry;
import io.claviger.kv.KeyValueStore;
import io.claviger.kv.ReadConsistency;
import io.claviger.kv.Value;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Reads records with the real SDK from replicas that lag, as those of DynamoDB may. The emulator alone never lags. */
@SuppressWarnings("MemberName")
class StaleReadsTest {
    private static final Duration LEASE = Duration.ofSeconds(60);
    private static final String KEY = "key";

    @Test
    void K6_staleReadsMisleadNobodyWhoAsksConsistently() {
        try (FaultyEmulatorTable wire = new FaultyEmulatorTable(DynamoLayout.DYNALOCK, LEASE, true)) {
            KeyValueStore store = wire.rough("a").keyValues();
            KeyValueStore other = wire.smooth().keyValues();
            Entry first = other.put(KEY, Value.text("1"));
            DynamoFault stale = DynamoFault.staleReads();
            wire.faults.always(operation -> DynamoFault.WRITES.contains(operation) ? DynamoFault.NONE : stale);
            assertThat(store.get(KEY, ReadConsistency.EVENTUAL)).contains(first);
            assertThat(store.list("").entries()).containsExactly(first);
            Entry second = other.put(KEY, Value.text("2"));
            assertThat(store.get(KEY, ReadConsistency.EVENTUAL)).as("stale").contains(first);
            assertThat(store.get(KEY)).as("K6").contains(second);
            assertThat(store.put(KEY, Value.text("3")).version()).isEqualTo(second.version() + 1);
            assertThat(store.list("").entries()).extracting(Entry::value).isEqualTo(List.of(Value.text("3")));
        }
    }
}
