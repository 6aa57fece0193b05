package io.claviger.dynamodb.records;

import static io.claviger.dynamodb.items.AttributeChange.set;

import io.claviger.IndeterminateException;
import io.claviger.RejectedException;
import io.claviger.UnavailableException;
import io.claviger.dynamodb.items.AttributeChange;
import io.claviger.dynamodb.items.WriteCondition;
import io.claviger.dynamodb.items.DynalockItemLayout;
import io.claviger.dynamodb.items.DynalockRecord;
import io.claviger.dynamodb.items.DynamoItem;
import io.claviger.dynamodb.items.DynamoOutcome;
import io.claviger.dynamodb.items.AttributePath;
import io.claviger.dynamodb.items.KeyValueTable;
import io.claviger.dynamodb.items.ConditionalItemWrite;
import io.claviger.dynamodb.locks.DynamoBackend;
import io.claviger.dynamodb.locks.GuardedWriteQueue;
import io.claviger.dynamodb.locks.PollRateLimiter;
import io.claviger.dynamodb.locks.RandomSource;
import io.claviger.kv.KeyValueStore;
import io.claviger.kv.ReadConsistency;
import io.claviger.spi.TimeSource;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.ObjLongConsumer;
import java.util.function.Supplier;

/**
 * A write of one record, with its retries, until its outcome is known.
 *
 * <p>Each request has the condition that the record is at a certain version, or absent, and increases the version. So
 * at most one copy takes effect, however late the copies arrive (K4). If a request is refused and the record has the id
 * of this write, an earlier copy took effect. If the response was lost and other clients have written the record since,
 * the outcome is unknown.
 */
public final class RecordWrite {
    /** After this many lost races against other writers, the client pauses before each new attempt. */
    private static final int QUICK_ROUNDS = 3;

    /** A write is retried for the time of this many calls. The wait for its turn does not count. */
    private static final int PATIENCE_CALLS = 2;

    private final CompletableFuture<OptionalLong> outcome = new CompletableFuture<>();
    private final KeyValueTable table;
    private final TimeSource time;
    private final ObjLongConsumer<Runnable> later;
    private final RandomSource random;
    private final BooleanSupplier closed;
    private final String key;
    private final OptionalLong expected;
    private final RecordChange change;
    private final Optional<Guarded> guard;
    private final String id;
    private final long callNanos;
    private long giveUpNanos;
    private int failures;
    private int rounds;

    /** Whether a copy of this write may have taken effect. */
    private boolean unanswered;

    /**
     * The lock that must be held for the write to take effect.
     *
     * @param name the name of the lock
     * @param grant the first version of the grant
     * @param mayBeHeld false if this client knows that the grant has ended
     * @param refused creates the exception for a lock that is not held
     */
    record Guarded(
            String name,
            String grant,
            GuardedWriteQueue.TransactionSender turn,
            BooleanSupplier mayBeHeld,
            Supplier<? extends RejectedException> refused) {}

    public RecordWrite(
            KeyValueTable table,
            DynamoBackend backend,
            String key,
            OptionalLong expected,
            RecordChange change,
            Optional<Guarded> guard) {
        this.table = table;
        this.time = backend.time();
        this.later = backend::onLoopAfter;
        this.random = backend.random();
        this.closed = backend::isClosed;
        this.callNanos = backend.queryNanos();
        this.key = key;
        this.expected = expected;
        this.change = change;
        this.guard = guard;
        this.id = random.version();
        this.giveUpNanos = time.nanoTime() + PATIENCE_CALLS * callNanos;
    }

    /**
     * Starts the write. The future completes with the new version. It is empty if the record was not the expected one,
     * or if there was no record to delete.
     */
    public CompletableFuture<OptionalLong> begin() {
        if (expected.isEmpty()) {
            look();
        } else if (expected.getAsLong() == KeyValueStore.ABSENT) {
            create();
        } else {
            send(expected.getAsLong() + 1, isLive(expected.getAsLong()));
        }
        return outcome;
    }

    private void look() {
        table.read(key, ReadConsistency.CONSISTENT, callNanos).thenAccept(answer -> {
            if (answer instanceof DynamoOutcome.Success done) {
                decide(done.item());
            } else if (answer instanceof DynamoOutcome.Failed failed) {
                failed(failed, this::look);
            }
        });
    }

    /** Takes the next step for the current state of the record. */
    private void decide(Optional<DynamoItem> item) {
        Optional<DynalockRecord> record = item.flatMap(DynalockRecord::of);
        if (item.isPresent() && record.isEmpty()) {
            fail(new RejectedException("the item '" + key
                    + "' of the table has no version as dynalock's records have, so it is left alone"));
            return;
        }
        boolean live = record.isPresent() && !record.get().hasEnded(time.wallMillis());
        if ((change.isDeletion() && !live) || (live && expected.isPresent())) {
            outcome.complete(OptionalLong.empty());
        } else if (record.isEmpty()) {
            create();
        } else {
            long version = record.get().version();
            send(version + 1, new WriteCondition.EqualTo(DynalockRecord.VERSION_PATH, BigDecimal.valueOf(version)));
        }
    }

    private void create() {
        send(Math.max(1, time.wallMillis()), new WriteCondition.AttributeAbsent(AttributePath.of(DynalockRecord.ID)));
    }

    /** Requires that the record has this version and has not expired. */
    private WriteCondition isLive(long version) {
        long now = time.wallMillis();
        AttributePath ends = AttributePath.of(DynalockRecord.ENDS);
        AttributePath expires = AttributePath.of(DynalockRecord.EXPIRES);
        WriteCondition exactly = WriteCondition.all(DynalockRecord.isOurs(), new WriteCondition.GreaterThan(ends, now));
        WriteCondition inSeconds = WriteCondition.all(
                WriteCondition.any(new WriteCondition.AttributeAbsent(ends), DynalockRecord.isNotOurs()),
                WriteCondition.any(new WriteCondition.AttributeAbsent(expires), new WriteCondition.GreaterThan(expires, now / 1_000)));
        return WriteCondition.all(
                new WriteCondition.EqualTo(DynalockRecord.VERSION_PATH, BigDecimal.valueOf(version)),
                WriteCondition.any(exactly, inSeconds));
    }

    private void send(long version, WriteCondition condition) {
        List<AttributeChange> changes = new ArrayList<>(change.changes(time.wallMillis()));
        changes.add(set(DynalockRecord.VERSION, BigDecimal.valueOf(version)));
        changes.add(set(DynalockRecord.WRITTEN, BigDecimal.valueOf(version)));
        changes.add(set(DynalockRecord.WRITE, id));
        send(ConditionalItemWrite.update(key, changes, condition), version);
    }

    private void send(ConditionalItemWrite write, long version) {
        CompletableFuture<DynamoOutcome> sent = guard.isEmpty() ? table.write(write, callNanos) : inTurn(guard.get(), write);
        sent.thenAccept(answer -> answered(answer, write, version));
    }

    private CompletableFuture<DynamoOutcome> inTurn(Guarded lock, ConditionalItemWrite write) {
        long asked = time.nanoTime();
        return lock.turn().send(() -> {
            giveUpNanos += time.nanoTime() - asked;
            // Only the table can tell whether an unanswered copy has taken effect.
            return unanswered || lock.mayBeHeld().getAsBoolean()
                    ? table.writeIf(lock.name(), DynalockItemLayout.isHeld(lock.grant()), write, callNanos)
                    : CompletableFuture.completedFuture(new DynamoOutcome.GuardFailed(Optional.empty()));
        });
    }

    private void answered(DynamoOutcome answer, ConditionalItemWrite write, long version) {
        if (answer instanceof DynamoOutcome.Success) {
            outcome.complete(OptionalLong.of(version));
        } else if (answer instanceof DynamoOutcome.ConditionFailed refused) {
            unanswered |= refused.repeated();
            if (!isMine(refused.item()) && isSure(refused.item(), version)) {
                refused(refused.item());
            }
        } else if (answer instanceof DynamoOutcome.GuardFailed unguarded) {
            // If the record met its condition, no copy of this write has taken effect.
            boolean done = unguarded.record().isPresent() && isMine(unguarded.record());
            if (!done && (unguarded.record().isEmpty() || isSure(unguarded.record(), version))) {
                fail(guard.orElseThrow().refused().get());
            }
        } else if (answer instanceof DynamoOutcome.Failed failed) {
            unanswered |= failed.effect() == DynamoOutcome.WriteEffect.PERHAPS_DONE;
            failed(failed, () -> send(write, version));
        }
    }

    /** Whether this write made the newest version of the record. Then the write is complete. */
    private boolean isMine(Optional<DynamoItem> item) {
        if (item.isEmpty() || !item.get().text(DynalockRecord.WRITE, "").equals(id)) {
            return false;
        }
        outcome.complete(OptionalLong.of(item.get().longValue(DynalockRecord.WRITTEN, 0)));
        return true;
    }

    /** Whether no copy of the write with this version has taken effect. If that is unknown, this method fails the write. */
    private boolean isSure(Optional<DynamoItem> item, long version) {
        Optional<DynalockRecord> record = item.flatMap(DynalockRecord::of);
        // A version below {@code version - 1} shows that the record was removed and created again, perhaps after this
        // write took effect.
        if (!unanswered
                || (record.isPresent()
                        && record.get().version() <= version
                        && record.get().version() >= version - 1)) {
            unanswered = false;
            return true;
        }
        fail(new IndeterminateException(
                "'" + key + "' was perhaps written: the response was lost, and others have written since"));
        return false;
    }

    private void refused(Optional<DynamoItem> item) {
        if (expected.isPresent() && expected.getAsLong() != KeyValueStore.ABSENT) {
            outcome.complete(OptionalLong.empty());
            return;
        }
        rounds++;
        if (rounds <= QUICK_ROUNDS) {
            decide(item);
        } else if (isTimeOver()) {
            fail(new UnavailableException("'" + key + "' was not written: others write it all the time"));
        } else {
            later.accept(this::look, PollRateLimiter.backoffNanos(1, random));
        }
    }

    private void failed(DynamoOutcome.Failed why, Runnable again) {
        if (why.cause() != DynamoOutcome.FailureCause.PERMANENT && !isTimeOver()) {
            later.accept(again, PollRateLimiter.backoffNanos(++failures, random));
        } else if (unanswered) {
            fail(new IndeterminateException("'" + key + "' was perhaps written: " + why.message()));
        } else if (why.effect() == DynamoOutcome.WriteEffect.HOPELESS) {
            fail(new RejectedException("'" + key + "' was not written: " + why.message()));
        } else {
            fail(new UnavailableException("'" + key + "' was not written: " + why.message()));
        }
    }

    private boolean isTimeOver() {
        return time.nanoTime() - giveUpNanos >= 0 || closed.getAsBoolean();
    }

    private void fail(RuntimeException why) {
        outcome.completeExceptionally(why);
    }
}
