package io.claviger.dynamodb.records;

import static io.claviger.dynamodb.items.AttributeChange.remove;
import static io.claviger.dynamodb.items.AttributeChange.set;

import io.claviger.dynamodb.items.AttributeChange;
import io.claviger.dynamodb.items.DynalockRecord;
import io.claviger.dynamodb.items.NativeItemLayout;
import io.claviger.kv.PutOptions;
import java.math.BigDecimal;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** The change that a write makes to a record, apart from its version. */
public sealed interface RecordMutation {
    /** Whether this is a deletion, which needs an existing record. */
    boolean isDeletion();

    /** Whether this change may take a lock from its holder, as a write of dynalock's own API does. */
    boolean mayEndLock();

    /** Returns the changes of a write that is sent now, without those of the version. */
    List<AttributeChange> changes(long nowMillis);

    /**
     * Sets the value and the time to live.
     *
     * @param payload the value as {@link DynalockPayloadCodec#encode} returns it
     * @param form the type of the value
     */
    record Put(Object payload, String form, PutOptions options) implements RecordMutation {
        @Override
        public boolean mayEndLock() {
            return false;
        }

        @Override
        public boolean isDeletion() {
            return false;
        }

        @Override
        public List<AttributeChange> changes(long nowMillis) {
            List<AttributeChange> changes = withoutLock();
            changes.add(set(DynalockRecord.PAYLOAD, payload));
            changes.add(set(DynalockRecord.FORM, form));
            changes.addAll(expiryChanges(options.timeToLive(), nowMillis));
            return changes;
        }
    }

    /** Sets an attribute value and the time to live. Without a value, the record keeps the value that it has. */
    record RawPut(Optional<Object> payload, Optional<Duration> timeToLive) implements RecordMutation {
        @Override
        public boolean mayEndLock() {
            return true;
        }

        @Override
        public boolean isDeletion() {
            return false;
        }

        @Override
        public List<AttributeChange> changes(long nowMillis) {
            List<AttributeChange> changes = withoutLock();
            payload.ifPresent(value -> {
                changes.add(set(DynalockRecord.PAYLOAD, value));
                changes.add(remove(DynalockRecord.FORM));
            });
            changes.addAll(expiryChanges(timeToLive, nowMillis));
            return changes;
        }
    }

    /** Deletes a record by leaving an expired one, so that its version can continue. */
    record Delete(boolean mayEndLock) implements RecordMutation {
        @Override
        public boolean isDeletion() {
            return true;
        }

        @Override
        public List<AttributeChange> changes(long nowMillis) {
            List<AttributeChange> changes = withoutLock();
            changes.add(remove(DynalockRecord.PAYLOAD));
            changes.add(remove(DynalockRecord.FORM));
            changes.add(set(DynalockRecord.ENDS, BigDecimal.ZERO));
            changes.add(set(DynalockRecord.EXPIRES, DynalockRecord.longAgo(nowMillis)));
            return changes;
        }
    }

    private static List<AttributeChange> expiryChanges(Optional<Duration> ttl, long nowMillis) {
        if (ttl.isEmpty()) {
            return List.of(remove(DynalockRecord.ENDS), remove(DynalockRecord.EXPIRES));
        }
        long ends = nowMillis + ttl.get().plusNanos(999_999).toMillis();
        return List.of(
                set(DynalockRecord.ENDS, BigDecimal.valueOf(ends)),
                set(DynalockRecord.EXPIRES, DynalockRecord.secondsUp(ends)));
    }

    /** Removes the attributes of a lock, in case the record was one. */
    private static List<AttributeChange> withoutLock() {
        List<AttributeChange> changes = new ArrayList<>();
        for (String attribute : List.of(
                NativeItemLayout.LEASE,
                NativeItemLayout.HOST,
                NativeItemLayout.ACTOR,
                NativeItemLayout.KEY,
                NativeItemLayout.TAKEN_UNTIL,
                NativeItemLayout.LEASE_ENDS)) {
            changes.add(remove(attribute));
        }
        return changes;
    }
}
