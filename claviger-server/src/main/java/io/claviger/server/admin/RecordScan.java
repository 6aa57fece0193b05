package io.claviger.server.admin;

import io.claviger.engine.RecordView;
import io.claviger.kv.Entry;
import io.claviger.kv.Value;
import io.claviger.server.access.Caller;
import io.claviger.server.sequencer.Sequencer;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Predicate;

/**
 * Reads the records that a caller may see. The engine's thread only lists the records, in short steps.
 *
 * @param threads filters and visits the records, one step after the other
 */
record RecordScan(Sequencer sequencer, Caller caller, Executor threads) {
    static final int STEP_BYTES = 1 << 20;

    private static final int STEP_RECORDS = 1_000;

    /**
     * Visits records in the order of their keys.
     *
     * @param after only records after this key; empty for all
     * @param visitor returns whether the scan goes on
     * @return completes with false if the visitor has ended the scan
     */
    CompletionStage<Boolean> visit(String prefix, String after, Predicate<RecordView> visitor) {
        return sequencer
                .query(machine -> machine.records(prefix, after, STEP_RECORDS, STEP_BYTES))
                .thenComposeAsync(
                        step -> step.isEmpty() || !goesOn(step, visitor)
                                ? CompletableFuture.completedFuture(step.isEmpty())
                                : visit(prefix, step.get(step.size() - 1).key(), visitor),
                        threads);
    }

    /** Returns a record as a client gets it. */
    static Entry entry(RecordView record) {
        return new Entry(
                record.key(),
                Value.bytes(record.value().toArray()),
                record.version(),
                record.leftNanos() == Long.MAX_VALUE
                        ? Optional.empty()
                        : Optional.of(Duration.ofNanos(record.leftNanos())));
    }

    private boolean goesOn(List<RecordView> step, Predicate<RecordView> visitor) {
        return step.stream().filter(record -> caller.maySeeRecord(record.key())).allMatch(visitor);
    }

    /** Returns the number of records. Visits them, unless the caller may see all. */
    CompletionStage<Integer> count() {
        if (caller.maySeeServer()) {
            return sequencer.query(machine -> machine.recordCount());
        }
        int[] count = {0};
        return visit("", "", record -> ++count[0] > 0).thenApply(complete -> count[0]);
    }
}
