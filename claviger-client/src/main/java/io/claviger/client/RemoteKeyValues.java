package io.claviger.client;

import io.claviger.RejectedException;
import io.claviger.engine.Bytes;
import io.claviger.engine.Command;
import io.claviger.engine.Event;
import io.claviger.engine.Origin;
import io.claviger.engine.RecordView;
import io.claviger.engine.RecordWriteGuard;
import io.claviger.kv.Entry;
import io.claviger.kv.ListOptions;
import io.claviger.kv.Page;
import io.claviger.kv.ReadConsistency;
import io.claviger.spi.DeleteRequest;
import io.claviger.spi.KeyValueBackend;
import io.claviger.spi.PutRequest;
import io.claviger.spi.WriteGuard;
import io.claviger.watch.ChangeEventTranslator;
import io.claviger.wire.Request;
import io.claviger.wire.Response;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;

/** Accesses the records of a server. Writes are numbered commands of the session; reads are queries in it. */
final class RemoteKeyValues implements KeyValueBackend {
    /**
     * Maximum size of all values that are queued or in flight: 64 MiB. More writes are rejected, so a client cannot
     * write faster than the network.
     */
    static final long MAX_PENDING_BYTES = 64L * 1024 * 1024;

    private final RequestSender sender;
    private final AtomicLong pendingBytes = new AtomicLong();

    RemoteKeyValues(RequestSender sender) {
        this.sender = sender;
    }

    @Override
    public CompletableFuture<Optional<Entry>> put(PutRequest request) {
        StackOverflowGuard.check();
        int length = request.value().length();
        if (pendingBytes.addAndGet(length) > MAX_PENDING_BYTES) {
            pendingBytes.addAndGet(-length);
            return CompletableFuture.failedFuture(new RejectedException("'" + request.key()
                    + "' was not written: values of " + MAX_PENDING_BYTES
                    + " bytes are on their way, which is the limit; wait for some of them"));
        }
        Optional<Duration> timeToLive = request.options().timeToLive();
        Command.PutRecord command = new Command.PutRecord(
                Origin.NONE,
                request.key(),
                Bytes.copyOf(request.value().asBytes()),
                timeToLive.map(Duration::toNanos).orElse(0L),
                request.expectedVersion().orElse(Command.ANY_VERSION),
                guard(request.guard()));
        PendingRecordWrite<Optional<Entry>> write = new PendingRecordWrite<>(
                sender,
                command,
                request.key(),
                request.guard(),
                event -> event instanceof Event.RecordPut put
                        ? Optional.of(new Entry(request.key(), request.value(), put.version(), timeToLive))
                        : Optional.empty());
        CompletableFuture<Optional<Entry>> outcome = write.send();
        var unused = outcome.whenComplete((entry, failure) -> pendingBytes.addAndGet(-length));
        return outcome;
    }

    @Override
    public CompletableFuture<Boolean> delete(DeleteRequest request) {
        Command.DeleteRecord command = new Command.DeleteRecord(
                Origin.NONE,
                request.key(),
                request.expectedVersion().orElse(Command.ANY_VERSION),
                guard(request.guard()));
        return new PendingRecordWrite<>(
                        sender,
                        command,
                        request.key(),
                        request.guard(),
                        event -> event instanceof Event.RecordDeleted deleted && deleted.version() != 0)
                .send();
    }

    private static Optional<RecordWriteGuard> guard(Optional<WriteGuard> guard) {
        return guard.map(
                grant -> new RecordWriteGuard(grant.name(), grant.token().value()));
    }

    @Override
    public CompletableFuture<Optional<Entry>> get(String key, ReadConsistency consistency) {
        return read(key, true)
                .thenApply(found ->
                        found.stream().map(ChangeEventTranslator::entry).findFirst());
    }

    @Override
    public CompletableFuture<Boolean> exists(String key, ReadConsistency consistency) {
        return read(key, false).thenApply(found -> !found.isEmpty());
    }

    private CompletableFuture<List<RecordView>> read(String key, boolean withValue) {
        return new PendingQuery<>(
                        sender,
                        "the record '" + key + "'",
                        number -> new Request.ReadRecord(number, key, withValue),
                        response -> ((Response.Records) response).records())
                .send();
    }

    @Override
    public CompletableFuture<Page> list(String prefix, ListOptions options) {
        return new PendingQuery<>(
                        sender,
                        "the records of '" + prefix + "'",
                        number -> new Request.ListRecords(number, prefix, options.after(), options.limit()),
                        response -> page((Response.Records) response))
                .send();
    }

    private static Page page(Response.Records listed) {
        List<Entry> entries =
                listed.records().stream().map(ChangeEventTranslator::entry).toList();
        boolean more = listed.more() && !entries.isEmpty();
        return new Page(
                entries, more ? Optional.of(entries.get(entries.size() - 1).key()) : Optional.empty());
    }

    /** Returns the size of all values that are queued or in flight, in bytes. */
    long pendingBytes() {
        return pendingBytes.get();
    }
}
