package io.claviger.watch;

import io.claviger.FencingToken;
import io.claviger.Holder;
import io.claviger.LockChange;
import io.claviger.engine.ChangeBatch;
import io.claviger.engine.RecordView;
import io.claviger.engine.WatchedChange;
import io.claviger.kv.Entry;
import io.claviger.kv.RecordChange;
import io.claviger.kv.Value;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/** Translates the engine's changes into the events of the API. */
public final class ChangeEventTranslator {
    private ChangeEventTranslator() {}

    /** Returns the events of a batch of locks. */
    public static List<LockChange> ofLocks(ChangeBatch batch) {
        if (!batch.isSnapshot()) {
            return batch.changes().stream().map(ChangeEventTranslator::ofLock).toList();
        }
        return List.of(new LockChange.Snapshot(batch.changes().stream()
                .collect(Collectors.groupingBy(
                        WatchedChange::name,
                        Collectors.mapping(grant -> holder((WatchedChange.Granted) grant), Collectors.toList())))));
    }

    private static LockChange ofLock(WatchedChange change) {
        return switch (change) {
            case WatchedChange.Granted grant -> new LockChange.Granted(grant.name(), holder(grant));
            case WatchedChange.Ended end ->
                new LockChange.Ended(
                        end.name(),
                        holder(end.grant()),
                        LockChange.Cause.valueOf(end.cause().name()),
                        Duration.ofNanos(end.heldNanos()),
                        end.free());
            case WatchedChange.Put _, WatchedChange.Removed _ ->
                throw new IllegalArgumentException("not a change of a lock");
        };
    }

    private static Holder holder(WatchedChange.Granted grant) {
        return new Holder(
                new FencingToken(grant.token()),
                grant.permits(),
                Optional.of(grant.actor()).filter(actor -> !actor.isEmpty()),
                grant.label());
    }

    /** Returns the events of a batch of records. */
    public static List<RecordChange> ofRecords(ChangeBatch batch) {
        if (!batch.isSnapshot()) {
            return batch.changes().stream().map(ChangeEventTranslator::ofRecord).toList();
        }
        return List.of(new RecordChange.Snapshot(batch.changes().stream()
                .map(put -> entry(((WatchedChange.Put) put).record()))
                .toList()));
    }

    private static RecordChange ofRecord(WatchedChange change) {
        return switch (change) {
            case WatchedChange.Put put -> new RecordChange.Put(entry(put.record()));
            case WatchedChange.Removed removed -> new RecordChange.Removed(removed.name(), removed.expired());
            case WatchedChange.Granted _, WatchedChange.Ended _ ->
                throw new IllegalArgumentException("not a change of a record");
        };
    }

    /** Returns a record in the form of the API. */
    public static Entry entry(RecordView record) {
        Optional<Duration> left = record.leftNanos() == Long.MAX_VALUE
                ? Optional.empty()
                : Optional.of(Duration.ofNanos(record.leftNanos()));
        return new Entry(record.key(), Value.bytes(record.value().toArray()), record.version(), left);
    }
}
