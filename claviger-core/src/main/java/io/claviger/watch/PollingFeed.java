package io.claviger.watch;

import io.claviger.Holder;
import io.claviger.LockChange;
import io.claviger.RejectedException;
import io.claviger.backend.UserCallbacks;
import io.claviger.engine.WatchSnapshotLimiter;
import io.claviger.kv.Entry;
import io.claviger.kv.ListOptions;
import io.claviger.kv.ReadConsistency;
import io.claviger.kv.RecordChange;
import io.claviger.spi.ChangeFeed;
import io.claviger.spi.KeyValueBackend;
import io.claviger.spi.LockBackend;
import io.claviger.spi.TimeSource;
import io.claviger.spi.WatchRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** A feed for backends that push no changes. It reads a snapshot again and again, and passes on those that differ. */
public final class PollingFeed<C> implements ChangeFeed<C> {
    /** Learns the result of each poll of one feed. Its calls never overlap. */
    public interface Failures {
        /** Returns whether a failed poll ends the watch. Otherwise the poll is repeated. */
        boolean endsWatch(Throwable failure);

        /** A poll has succeeded. */
        default void succeeded() {}
    }

    /** After a poll has been unanswered for this long, the feed is not current: 10 s. */
    private static final long SLOW_NANOS = 10_000_000_000L;

    private final TimeSource time;
    private final Failures failures;
    private final long pauseNanos;
    private final Supplier<CompletableFuture<C>> query;

    /** Returns the part of a snapshot that counts in a comparison. */
    private final Function<C, Object> content;

    private volatile @Nullable Object told;
    private volatile boolean isCaughtUp;

    /** When the unanswered poll began; null = there is none. */
    private volatile @Nullable Long askedNanos;

    /** Guarded by this, like the field below. */
    private boolean closed;

    private TimeSource.@Nullable Timer timer;

    private PollingFeed(
            TimeSource time,
            WatchRequest request,
            Supplier<CompletableFuture<C>> query,
            Function<C, Object> content,
            Failures failures) {
        this.failures = failures;
        this.time = time;
        this.pauseNanos = request.pollEvery().toNanos();
        this.query = query;
        this.content = content;
    }

    /** Returns a feed of the holders of locks. */
    public static ChangeFeed<LockChange> ofLocks(LockBackend backend, WatchRequest request) {
        return ofLocks(backend, request, new LoggedFailures(backend.time()));
    }

    /** Returns a feed of the holders of locks, for a backend that handles failed polls itself. */
    public static ChangeFeed<LockChange> ofLocks(LockBackend backend, WatchRequest request, Failures failures) {
        String name = request.name();
        return new PollingFeed<>(
                backend.time(),
                request,
                () -> request.isPrefix()
                        ? backend.holdersByPrefix(name, WatchSnapshotLimiter.MAX_ENTRIES + 1)
                                .thenApply(PollingFeed::snapshot)
                        : backend.holders(name).thenApply(holders -> snapshot(Map.of(name, holders))),
                snapshot -> snapshot,
                failures);
    }

    private static LockChange snapshot(Map<String, List<Holder>> locks) {
        WatchSnapshotLimiter size = new WatchSnapshotLimiter();
        locks.forEach((name, holders) -> holders.forEach(holder -> count(size, Growth.lengthOf(name, holder))));
        return new LockChange.Snapshot(locks);
    }

    /** Returns a feed of records. */
    public static ChangeFeed<RecordChange> ofRecords(LockBackend backend, WatchRequest request) {
        return ofRecords(backend, request, new LoggedFailures(backend.time()));
    }

    /** Returns a feed of records, for a backend that handles failed polls itself. */
    public static ChangeFeed<RecordChange> ofRecords(LockBackend backend, WatchRequest request, Failures failures) {
        KeyValueBackend store = backend.keyValues();
        Supplier<CompletableFuture<List<Entry>>> entries = request.isPrefix()
                ? () -> list(store, request.name(), "", new ArrayList<>(), new WatchSnapshotLimiter())
                : () -> store.get(request.name(), ReadConsistency.CONSISTENT)
                        .thenApply(found -> found.stream().toList());
        return new PollingFeed<RecordChange>(
                backend.time(),
                request,
                () -> entries.get().thenApply(RecordChange.Snapshot::new),
                snapshot -> ((RecordChange.Snapshot) snapshot)
                        .entries().stream()
                                .map(entry -> List.of(entry.key(), entry.version(), entry.value()))
                                .toList(),
                failures);
    }

    private static CompletableFuture<List<Entry>> list(
            KeyValueBackend store, String prefix, String after, List<Entry> entries, WatchSnapshotLimiter size) {
        return store.list(prefix, new ListOptions(after, ListOptions.MAX_LIMIT, ReadConsistency.CONSISTENT))
                .thenCompose(page -> {
                    page.entries().forEach(entry -> count(size, Growth.lengthOf(entry)));
                    entries.addAll(page.entries());
                    return page.next()
                            .map(last -> list(store, prefix, last, entries, size))
                            .orElseGet(() -> CompletableFuture.completedFuture(entries));
                });
    }

    private static void count(WatchSnapshotLimiter size, int length) {
        size.add(length);
        if (!size.fits()) {
            throw new RejectedException(WatchSnapshotLimiter.TOO_LARGE);
        }
    }

    @Override
    public CompletableFuture<List<C>> next() {
        CompletableFuture<List<C>> events = new CompletableFuture<>();
        if (told == null) {
            poll(events);
        } else {
            isCaughtUp = true;
            pollLater(events);
        }
        return events;
    }

    @Override
    public boolean isCurrent() {
        return !isSlow() && isCaughtUp;
    }

    private boolean isSlow() {
        Long asked = askedNanos;
        return asked != null && time.nanoTime() - asked > SLOW_NANOS;
    }

    private void poll(CompletableFuture<List<C>> events) {
        askedNanos = time.nanoTime();
        var unused = CompletableFuture.completedFuture(query)
                .thenCompose(Supplier::get)
                .whenComplete((snapshot, failure) -> {
                    isCaughtUp = failure == null && isCurrent();
                    askedNanos = null;
                    if (failure == null) {
                        failures.succeeded();
                    }
                    if (failure != null && failures.endsWatch(UserCallbacks.cause(failure))) {
                        events.completeExceptionally(failure);
                    } else if (failure != null || content.apply(snapshot).equals(told)) {
                        isCaughtUp = failure == null;
                        pollLater(events);
                    } else {
                        told = content.apply(snapshot);
                        events.complete(List.of(snapshot));
                    }
                });
    }

    /** Returns whether a retry would fail too. By default, such a failure ends the watch. */
    public static boolean isPermanent(Throwable failure) {
        return failure instanceof RejectedException
                || failure instanceof IllegalArgumentException
                || failure instanceof UnsupportedOperationException;
    }

    /** Logs an outage once. */
    private static final class LoggedFailures implements Failures {
        private final TimeSource time;
        private @Nullable Long sinceNanos;
        private boolean isLogged;

        LoggedFailures(TimeSource time) {
            this.time = time;
        }

        @Override
        public synchronized boolean endsWatch(Throwable failure) {
            if (isPermanent(failure)) {
                return true;
            }
            sinceNanos = sinceNanos == null ? time.nanoTime() : sinceNanos;
            if (!isLogged && time.nanoTime() - sinceNanos >= WatchLog.OUTAGE_NANOS) {
                isLogged = true;
                WatchLog.interrupted(String.valueOf(failure.getMessage()));
            }
            return false;
        }

        @Override
        public synchronized void succeeded() {
            if (isLogged) {
                WatchLog.resumed();
            }
            isLogged = false;
            sinceNanos = null;
        }
    }

    private synchronized void pollLater(CompletableFuture<List<C>> events) {
        if (!closed) {
            timer = time.schedule(() -> poll(events), pauseNanos);
        }
    }

    @Override
    public synchronized void close() {
        closed = true;
        if (timer != null) {
            timer.cancel();
        }
    }
}
