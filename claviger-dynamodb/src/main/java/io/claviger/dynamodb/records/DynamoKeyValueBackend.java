package io.claviger.dynamodb.records;

import io.claviger.NotHoldingException;
import io.claviger.RejectedException;
import io.claviger.dynamodb.items.DynalockItemLayout;
import io.claviger.dynamodb.items.DynalockRecord;
import io.claviger.dynamodb.items.DynamoItem;
import io.claviger.dynamodb.items.DynamoOutcome;
import io.claviger.dynamodb.items.KeyValueTable;
import io.claviger.dynamodb.items.NativeItemLayout;
import io.claviger.dynamodb.locks.DynamoBackend;
import io.claviger.dynamodb.locks.DynamoGrant;
import io.claviger.dynamodb.locks.GuardedWriteQueue;
import io.claviger.dynamodb.locks.ReadFailureConverter;
import io.claviger.kv.Entry;
import io.claviger.kv.ListOptions;
import io.claviger.kv.Page;
import io.claviger.kv.ReadConsistency;
import io.claviger.spi.BackendLease;
import io.claviger.spi.DeleteRequest;
import io.claviger.spi.KeyValueBackend;
import io.claviger.spi.PutRequest;
import io.claviger.spi.WriteGuard;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.BooleanSupplier;
import java.util.function.Function;

/**
 * The records of one partition of a table in the layout of dynalock. Clients of dynalock read and write them too.
 * Thread-safe.
 *
 * <p>{@link DynalockPayloadCodec} describes how values are stored. A deletion leaves an expired record, so versions continue after
 * it. If dynalock or the table's time to live has removed the record, the versions start at the clock in milliseconds.
 * A record expires by the wall clock of the client that wrote it: to the millisecond for Claviger, rounded up to a
 * second for dynalock.
 */
public final class DynamoKeyValueBackend implements KeyValueBackend {
    private final DynamoBackend backend;
    private final KeyValueTable table;

    private DynamoKeyValueBackend(DynamoBackend backend, KeyValueTable table) {
        this.backend = backend;
        this.table = table;
    }

    /** Returns the store of the records in a table, for the constructor of its client. */
    public static Function<DynamoBackend, KeyValueBackend> over(KeyValueTable table) {
        return backend -> new DynamoKeyValueBackend(backend, table);
    }

    /** Returns the table with the records of a client in the layout dynalock. */
    public static KeyValueTable tableOf(DynamoBackend backend) {
        return ((DynamoKeyValueBackend) backend.keyValues()).table;
    }

    @Override
    public CompletableFuture<Optional<Entry>> put(PutRequest request) {
        RecordMutation change = new RecordMutation.Put(
                DynalockPayloadCodec.encode(request.value()),
                DynalockPayloadCodec.form(request.value()),
                request.options());
        return write(request.key(), request.expectedVersion(), change, request.guard())
                .thenApply(version -> version.isEmpty()
                        ? Optional.empty()
                        : Optional.of(new Entry(
                                request.key(),
                                request.value(),
                                version.getAsLong(),
                                request.options().timeToLive())));
    }

    @Override
    public CompletableFuture<Boolean> delete(DeleteRequest request) {
        return write(request.key(), request.expectedVersion(), new RecordMutation.Delete(), request.guard())
                .thenApply(OptionalLong::isPresent);
    }

    private CompletableFuture<OptionalLong> write(
            String key, OptionalLong expected, RecordMutation change, Optional<WriteGuard> guard) {
        checkKey(key);
        guard.ifPresent(held -> checkIsNotLock(key, held.name()));
        if (backend.isClosed()) {
            return CompletableFuture.failedFuture(closed());
        }
        if (guard.isEmpty()) {
            return begin(key, expected, change, Optional.empty());
        }
        WriteGuard lock = guard.get();
        if (lock instanceof WriteGuard.OfLease held) {
            if (!(held.lease() instanceof BackendLease lease && lease.grant() instanceof DynamoGrant grant)) {
                return CompletableFuture.failedFuture(
                        new UnsupportedOperationException("the lease on '" + lock.name() + "' is none of this table"));
            }
            if (!lease.isValid()) {
                return CompletableFuture.failedFuture(notHolding(key, lock.name()));
            }
            // The lease may be that of another client in this process, which then sends the renewals.
            return grant.guardedWrite(sender -> grant.mayBeHeld()
                    ? begin(
                            key,
                            expected,
                            change,
                            Optional.of(lockGuard(key, lock.name(), lease.key(), sender, grant::mayBeHeld)))
                    : CompletableFuture.failedFuture(notHolding(key, lock.name())));
        }
        return backend.guardedWrite(
                lock.name(),
                sender -> grantOf(key, lock)
                        .thenCompose(grant -> begin(
                                key,
                                expected,
                                change,
                                Optional.of(lockGuard(key, lock.name(), grant, sender, () -> true)))));
    }

    private CompletableFuture<OptionalLong> begin(
            String key, OptionalLong expected, RecordMutation change, Optional<RetryingRecordWrite.LockGuard> guard) {
        return new RetryingRecordWrite(table, backend, key, expected, change, guard).begin();
    }

    // ------------------------------------------------------------------------------------------ guards

    /**
     * Refuses a guarded write to the record that is the lock itself. A DynamoDB transaction can either check an item or
     * write it, not both.
     */
    private static void checkIsNotLock(String key, String lockName) {
        if (key.equals(lockName)) {
            throw new IllegalArgumentException("in the layout dynalock '" + key
                    + "' is the lock itself, and no write that it guards can be to its own record; write another key");
        }
    }

    /** Finds the first version of the grant that has the token of a guard. */
    private CompletableFuture<String> grantOf(String key, WriteGuard guard) {
        Optional<String> counterKey = backend.layout().counterKey(guard.name());
        if (counterKey.isEmpty()) {
            return CompletableFuture.failedFuture(new UnsupportedOperationException(
                    "without tokens (token=off) no token can be asked for; use the lease itself"));
        }
        return backend.read(counterKey.get(), backend.queryNanos())
                .thenApply(outcome -> grantFromCounter(key, guard, outcome));
    }

    private static String grantFromCounter(String key, WriteGuard guard, DynamoOutcome outcome) {
        if (outcome instanceof DynamoOutcome.Failed failed) {
            throw new CompletionException(readFailure(key, failed));
        }
        return ((DynamoOutcome.Success) outcome)
                .item()
                .filter(item -> item.longValue(NativeItemLayout.TOKEN, 0)
                        == guard.token().value())
                .map(item -> item.text(NativeItemLayout.KEY, ""))
                .orElseThrow(() -> notHolding(key, guard.name()));
    }

    private static RetryingRecordWrite.LockGuard lockGuard(
            String key,
            String lockName,
            String grant,
            GuardedWriteQueue.TransactionSender sender,
            BooleanSupplier mayBeHeld) {
        return new RetryingRecordWrite.LockGuard(lockName, grant, sender, mayBeHeld, () -> notHolding(key, lockName));
    }

    private static NotHoldingException notHolding(String key, String lockName) {
        return new NotHoldingException(key, lockName, "the grant");
    }

    // ------------------------------------------------------------------------------------------ reads

    @Override
    public CompletableFuture<Optional<Entry>> get(String key, ReadConsistency consistency) {
        checkKey(key);
        if (backend.isClosed()) {
            return CompletableFuture.failedFuture(closed());
        }
        return table.read(key, consistency, backend.queryNanos()).thenApply(outcome -> {
            if (outcome instanceof DynamoOutcome.Failed failed) {
                throw new CompletionException(readFailure(key, failed));
            }
            return ((DynamoOutcome.Success) outcome).item().flatMap(item -> entry(key, item));
        });
    }

    @Override
    public CompletableFuture<Page> list(String prefix, ListOptions options) {
        if (backend.isClosed()) {
            return CompletableFuture.failedFuture(closed());
        }
        String after = options.after();
        boolean within = after.startsWith(prefix);
        boolean tooLong =
                bytes(prefix) > DynalockItemLayout.MAX_NAME_BYTES || bytes(after) > DynalockItemLayout.MAX_NAME_BYTES;
        if (tooLong || (!within && sortsAfter(after, prefix))) {
            return CompletableFuture.completedFuture(new Page(List.of(), Optional.empty()));
        }
        return table.list(prefix, within ? after : "", options.limit(), options.consistency(), backend.queryNanos())
                .thenApply(outcome -> {
                    if (outcome instanceof DynamoOutcome.Failed failed) {
                        throw new CompletionException(readFailure(prefix, failed));
                    }
                    DynamoOutcome.ItemPage page = (DynamoOutcome.ItemPage) outcome;
                    return new Page(
                            page.items().stream()
                                    .flatMap(item -> entry(item.text(DynalockRecord.NAME, ""), item).stream())
                                    .toList(),
                            page.next());
                });
    }

    /** Whether {@code text} comes after {@code other} in the order of code points. */
    private static boolean sortsAfter(String text, String other) {
        return Arrays.compareUnsigned(text.getBytes(StandardCharsets.UTF_8), other.getBytes(StandardCharsets.UTF_8))
                > 0;
    }

    /** Reads a record; empty = the item is not a record in dynalock's layout, or has expired. */
    private Optional<Entry> entry(String key, DynamoItem item) {
        long now = backend.time().wallMillis();
        return DynalockRecord.of(item).filter(record -> !record.hasEnded(now)).map(record -> {
            String form = record.write().isEmpty() ? "" : item.text(DynalockRecord.FORM, "");
            Optional<Duration> left = record.endsMillis() == Long.MAX_VALUE
                    ? Optional.empty()
                    : Optional.of(Duration.ofMillis(record.endsMillis() - now));
            return new Entry(
                    key,
                    DynalockPayloadCodec.decode(item.attributes().get(DynalockRecord.PAYLOAD), form),
                    record.version(),
                    left);
        });
    }

    // ------------------------------------------------------------------------------------------ messages and checks

    public static RuntimeException readFailure(String key, DynamoOutcome.Failed failed) {
        return ReadFailureConverter.toException("'" + key + "' could not be read", failed);
    }

    private static RejectedException closed() {
        return new RejectedException("the client is closed");
    }

    private static int bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8).length;
    }

    public static void checkKey(String key) {
        if (bytes(key) > DynalockItemLayout.MAX_NAME_BYTES) {
            throw new IllegalArgumentException("a key has at most " + DynalockItemLayout.MAX_NAME_BYTES
                    + " bytes in a DynamoDB table, but this one has " + bytes(key));
        }
    }
}
