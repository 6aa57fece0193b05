package io.claviger.local;

import io.claviger.RejectedException;
import io.claviger.backend.EngineErrorTranslator;
import io.claviger.engine.Bytes;
import io.claviger.engine.Command;
import io.claviger.engine.Event;
import io.claviger.engine.RecordView;
import io.claviger.engine.RecordWriteGuard;
import io.claviger.engine.Rejection;
import io.claviger.internal.failure.Reasons;
import io.claviger.kv.Entry;
import io.claviger.kv.ListOptions;
import io.claviger.kv.Page;
import io.claviger.kv.ReadConsistency;
import io.claviger.spi.DeleteRequest;
import io.claviger.spi.KeyValueBackend;
import io.claviger.spi.PutRequest;
import io.claviger.spi.WriteGuard;
import io.claviger.watch.ChangeEventTranslator;
import io.claviger.wire.RecordLimit;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;

/** The key-value store of one client of a {@link LocalLockSpace}. */
final class LocalKeyValueBackend implements KeyValueBackend {
    /** The maximum size of the records on a page: 1 MiB. It limits the memory that a listing needs. */
    private static final long MAX_PAGE_BYTES = 1024 * 1024;

    private final LocalBackend backend;
    private final LocalLockSpace space;

    LocalKeyValueBackend(LocalBackend backend, LocalLockSpace space) {
        this.backend = backend;
        this.space = space;
    }

    @Override
    public CompletableFuture<Optional<Entry>> put(PutRequest request) {
        return LocalBackend.completed(() -> {
            Optional<Duration> timeToLive = request.options().timeToLive();
            Command.PutRecord command = new Command.PutRecord(
                    backend.origin(),
                    request.key(),
                    Bytes.copyOf(request.value().asBytes()),
                    timeToLive.map(Duration::toNanos).orElse(0L),
                    expected(request.expectedVersion()),
                    guard(request.guard()));
            Event.Reply reply = backend.submit(command);
            if (reply instanceof Event.RecordPut put) {
                return Optional.of(new Entry(request.key(), request.value(), put.version(), timeToLive));
            }
            throwIfRejected(withLimit(reply, command), request.key(), request.guard());
            return Optional.empty();
        });
    }

    /** Names the limit that has refused a write. The remedy names no command, since none reaches this process. */
    private Event.Reply withLimit(Event.Reply reply, Command.PutRecord command) {
        if (reply instanceof Event.Rejected rejected && rejected.reason() == Rejection.TOO_MANY_RECORDS) {
            return rejected.withDetail(space.query(machine -> RecordLimit.exceededBy(command, machine.holdings()))
                    .map(limit -> limit.reached() + "; delete some, or let new ones expire")
                    .orElse(""));
        }
        return reply;
    }

    @Override
    public CompletableFuture<Boolean> delete(DeleteRequest request) {
        return LocalBackend.completed(() -> {
            Event.Reply reply = backend.submit(new Command.DeleteRecord(
                    backend.origin(), request.key(), expected(request.expectedVersion()), guard(request.guard())));
            if (reply instanceof Event.RecordDeleted deleted) {
                return deleted.version() != 0;
            }
            throwIfRejected(reply, request.key(), request.guard());
            return false;
        });
    }

    @Override
    public CompletableFuture<Optional<Entry>> get(String key, ReadConsistency consistency) {
        return LocalBackend.completed(() -> {
            backend.requireOpen();
            return space.query(machine -> machine.record(key)).map(ChangeEventTranslator::entry);
        });
    }

    @Override
    public CompletableFuture<Page> list(String prefix, ListOptions options) {
        return LocalBackend.completed(() -> {
            backend.requireOpen();
            return space.query(machine -> {
                List<RecordView> records = machine.records(prefix, options.after(), options.limit(), MAX_PAGE_BYTES);
                Optional<String> last = Optional.of(records)
                        .filter(read -> !read.isEmpty())
                        .map(read -> read.get(read.size() - 1).key())
                        .filter(key -> !machine.records(prefix, key, 1, 0).isEmpty());
                return new Page(
                        records.stream().map(ChangeEventTranslator::entry).toList(), last);
            });
        });
    }

    private static long expected(OptionalLong version) {
        return version.orElse(Command.ANY_VERSION);
    }

    private static Optional<RecordWriteGuard> guard(Optional<WriteGuard> guard) {
        return guard.map(condition ->
                new RecordWriteGuard(condition.name(), condition.token().value()));
    }

    /** Throws an exception if the write was rejected. A version mismatch is an expected reply and does not throw. */
    private static void throwIfRejected(Event.Reply reply, String key, Optional<WriteGuard> guard) {
        if (reply instanceof Event.Rejected rejected) {
            if (rejected.reason() == Rejection.NOT_HOLDING) {
                throw guard.orElseThrow().refused(key);
            }
            throw Reasons.attach(
                    new RejectedException("'" + key + "' was refused: " + EngineErrorTranslator.describe(rejected)),
                    rejected.reason());
        } else if (!(reply instanceof Event.VersionMismatch)) {
            throw new IllegalStateException("no reply to a write: " + reply.getClass());
        }
    }
}
