package io.claviger.engine;

import io.claviger.engine.Event.Reply;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Applies a command to the records of the key-value store. */
record RecordWriteApplier(MachineState state, long index) {

    Reply put(SessionState session, Command.PutRecord command) {
        Rejection invalid = validate(command);
        if (invalid != null) {
            return ReplyFactory.rejected(session.id, invalid);
        }
        RecordState present = state.records.find(command.key());
        Reply rejection = checkConditions(session, present, command.expected(), command.guard());
        if (rejection != null) {
            return rejection;
        }
        long end = command.ttlNanos() == 0 ? Long.MAX_VALUE : state.nowNanos + command.ttlNanos();
        RecordState record = new RecordState(command.key(), command.value(), index, end);
        if (!hasRoom(record, present)) {
            return ReplyFactory.rejected(session.id, Rejection.TOO_MANY_RECORDS);
        }
        state.put(record);
        return new Event.RecordPut(session.id, index);
    }

    Reply delete(SessionState session, Command.DeleteRecord command) {
        if (!EngineLimits.isRecordKey(command.key())) {
            return ReplyFactory.rejected(session.id, Rejection.INVALID_RECORD_KEY);
        }
        RecordState present = state.records.find(command.key());
        Reply rejection = checkConditions(session, present, command.expected(), command.guard());
        if (rejection != null) {
            return rejection;
        }
        if (present != null) {
            state.remove(present);
        }
        return new Event.RecordDeleted(session.id, version(present));
    }

    private static @Nullable Rejection validate(Command.PutRecord command) {
        if (!EngineLimits.isRecordKey(command.key())) {
            return Rejection.INVALID_RECORD_KEY;
        }
        if (command.value().length() > EngineLimits.MAX_VALUE_BYTES) {
            return Rejection.VALUE_TOO_LONG;
        }
        return EngineLimits.isLease(command.ttlNanos()) ? null : Rejection.INVALID_TIME_TO_LIVE;
    }

    /**
     * Returns the reply that refuses a write; null if the write is allowed. The guard is checked first, because a
     * client that does not hold the lock should learn nothing about the record.
     */
    private @Nullable Reply checkConditions(
            SessionState session, @Nullable RecordState present, long expected, Optional<RecordWriteGuard> guard) {
        if (guard.isPresent() && !isHeld(guard.get())) {
            return ReplyFactory.rejected(session.id, Rejection.NOT_HOLDING);
        }
        boolean matches = expected == Command.ANY_VERSION || expected == version(present);
        return matches ? null : new Event.VersionMismatch(session.id, version(present));
    }

    private boolean isHeld(RecordWriteGuard guard) {
        Claim holder = holder(state, guard);
        return holder != null && !holder.isRevoked() && holder.hasSession();
    }

    /** Returns the grant that a guard names; null if there is none. */
    static @Nullable Claim holder(MachineState state, RecordWriteGuard guard) {
        LockState lock = state.locks.find(guard.name());
        Claim first = lock == null ? null : lock.holders;
        for (Claim holder = first; holder != null; ) {
            if (holder.number == guard.token()) {
                return holder;
            }
            holder = holder.lockNext == first ? null : holder.lockNext;
        }
        return null;
    }

    private boolean hasRoom(RecordState added, @Nullable RecordState replaced) {
        long freed = replaced == null ? 0 : replaced.size();
        return (replaced != null || state.records.size() < EngineLimits.MAX_RECORDS)
                && state.records.bytes() - freed + added.size() <= state.maxRecordBytes
                && state.hasRoomFor(added.size() - freed);
    }

    private static long version(@Nullable RecordState record) {
        return record == null ? Command.ABSENT : record.version;
    }
}
