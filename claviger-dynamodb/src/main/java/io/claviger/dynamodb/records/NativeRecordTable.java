package io.claviger.dynamodb.records;

import io.claviger.dynamodb.items.AttributeChange;
import io.claviger.dynamodb.items.AttributePath;
import io.claviger.dynamodb.items.ConditionalItemWrite;
import io.claviger.dynamodb.items.DynalockRecord;
import io.claviger.dynamodb.items.DynamoItem;
import io.claviger.dynamodb.items.DynamoLockTable;
import io.claviger.dynamodb.items.DynamoOutcome;
import io.claviger.dynamodb.items.LockItemLayout;
import io.claviger.dynamodb.items.NativeItemLayout;
import io.claviger.dynamodb.items.RecordTable;
import io.claviger.dynamodb.items.WriteCondition;
import io.claviger.kv.ReadConsistency;
import java.math.BigDecimal;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Maps the records of the layout native to items beside those of the locks. */
record NativeRecordTable(RecordTable items) implements RecordTable {
    /**
     * Begins the key of each item. Every release refuses to lock a name with the reserved prefix, and skips it in a scan.
     * So no lock has such a key, and no token counter of the layout lynk has the prefix twice.
     */
    static final String PREFIX = LockItemLayout.RESERVED + LockItemLayout.RESERVED;

    private static final String FORMAT = "recordFormat";
    private static final long FORMAT_VERSION = 1;

    /**
     * The table keeps an ended record for another day. Otherwise a writer's slow clock could let it delete a live record,
     * and a late copy of a write could create a deleted record again (K4).
     */
    private static final BigDecimal RETENTION_SECONDS =
            BigDecimal.valueOf(Duration.ofDays(1).toSeconds());

    private static final WriteCondition ABSENT_OR_KNOWN = WriteCondition.any(
            new WriteCondition.AttributeAbsent(AttributePath.of(DynamoLockTable.KEY)),
            new WriteCondition.EqualTo(AttributePath.of(FORMAT), BigDecimal.valueOf(FORMAT_VERSION)));

    @Override
    public String keyAttribute() {
        return DynamoLockTable.KEY;
    }

    @Override
    public CompletableFuture<DynamoOutcome> read(String key, ReadConsistency consistency, long timeoutNanos) {
        return items.read(PREFIX + key, consistency, timeoutNanos).thenApply(NativeRecordTable::checked);
    }

    @Override
    public CompletableFuture<DynamoOutcome> write(ConditionalItemWrite write, long timeoutNanos) {
        return items.write(stored(write), timeoutNanos).thenApply(NativeRecordTable::checked);
    }

    @Override
    public CompletableFuture<DynamoOutcome> writeIf(
            String otherKey, WriteCondition other, ConditionalItemWrite write, long timeoutNanos) {
        return items.writeIf(otherKey, other, stored(write), timeoutNanos).thenApply(NativeRecordTable::checked);
    }

    /** Adds the prefix, the format, and the attribute that the time to live reads in this layout. */
    private static ConditionalItemWrite stored(ConditionalItemWrite write) {
        List<AttributeChange> changes = new ArrayList<>(write.changes());
        changes.add(AttributeChange.set(FORMAT, BigDecimal.valueOf(FORMAT_VERSION)));
        for (AttributeChange change : write.changes()) {
            if (change.path().equals(AttributePath.of(DynalockRecord.EXPIRES))) {
                changes.add(
                        change instanceof AttributeChange.Set set
                                ? AttributeChange.set(
                                        NativeItemLayout.EXPIRES, RETENTION_SECONDS.add((BigDecimal) set.value()))
                                : AttributeChange.remove(NativeItemLayout.EXPIRES));
            }
        }
        return ConditionalItemWrite.update(
                PREFIX + write.key(), changes, WriteCondition.all(write.condition(), ABSENT_OR_KNOWN));
    }

    private static DynamoOutcome checked(DynamoOutcome outcome) {
        Optional<DynamoOutcome.Failed> error = Optional.empty();
        if (outcome instanceof DynamoOutcome.Success success) {
            error = success.item().flatMap(NativeRecordTable::formatError);
        } else if (outcome instanceof DynamoOutcome.ConditionFailed refused) {
            error = refused.item()
                    .flatMap(NativeRecordTable::formatError)
                    .map(failed -> refused.repeated() ? failed.perhapsDone() : failed);
        }
        return error.isPresent() ? error.get() : outcome;
    }

    /** Returns a failure for an item that cannot be read. If it counted as absent, a finished job would run again. */
    static Optional<DynamoOutcome.Failed> formatError(DynamoItem item) {
        if (item.longValue(FORMAT, 0) == FORMAT_VERSION
                && DynalockRecord.of(item).isPresent()) {
            return Optional.empty();
        }
        return Optional.of(new DynamoOutcome.Failed(
                DynamoOutcome.WriteEffect.HOPELESS,
                "the item '" + item.text(DynamoLockTable.KEY, "")
                        + "' is damaged or comes from a newer version. Upgrade Claviger, or delete the item"));
    }
}
