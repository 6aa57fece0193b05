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

/**
 * A feed for backends that push no changes. It polls snapshots, and delivers each one that differs from the previous
 * one.
 */
public final class PollingChangeFeed<C> implements ChangeFeed<C> {
    /** Handles the result of each poll of one feed. Its calls never overlap. */
    public interface PollFailureHandler {
        /** Returns whether a failed poll ends the watch. Otherwise the poll is retried. */
        boolean endsWatch(Throwable failure);

        /** A poll has succeeded. */
        default void succeeded() {}
    }

    /** After a poll has been pending for this long, the feed is not current: 10 s. */
    private static final long SLOW_NANOS = 10_000_000_000L;

    private final TimeSource time;
    private final PollFailureHandler failureHandler;
    private final long intervalNanos;
    private final Supplier<CompletableFuture<C>> query;

    /** Returns the part of a snapshot that counts in a comparison. */
    private final Function<C, Object> content;

    private volatile @Nullable Object lastDelivered;
    private volatile boolean isCaughtUp;

    /** When the pending poll began; null = there is none. */
    private volatile @Nullable Long pollStartNanos;

    /** Guarded by this, like the field below. */
    private boolean closed;

    private TimeSource.@Nullable Timer timer;

    private PollingChangeFeed(
            TimeSource time,
            WatchRequest request,
            Supplier<CompletableFuture<C>> query,
            Function<C, Object> content,
            PollFailureHandler failureHandler) {
        this.failureHandler = failureHandler;
        this.time = time;
        this.intervalNanos = request.pollEvery().toNanos();
        this.query = query;
        this.content = content;
    }

    /** Returns a feed of the holders of locks. */
    public static ChangeFeed<LockChange> ofLocks(LockBackend backend, WatchRequest request) {
        return ofLocks(backend, request, new LoggingFailureHandler(backend.time()));
    }

    /** Returns a feed of the holders of locks, for a backend that handles failed polls itself. */
    public static ChangeFeed<LockChange> ofLocks(
            LockBackend backend, WatchRequest request, PollFailureHandler failureHandler) {
        String name = request.name();
        return new PollingChangeFeed<>(
                backend.time(),
                request,
                () -> request.isPrefix()
                        ? backend.holdersByPrefix(name, WatchSnapshotLimiter.MAX_ENTRIES + 1)
                                .thenApply(PollingChangeFeed::snapshot)
                        : backend.holders(name).thenApply(holders -> snapshot(Map.of(name, holders))),
                snapshot -> snapshot,
                failureHandler);
    }

    private static LockChange snapshot(Map<String, List<Holder>> locks) {
        WatchSnapshotLimiter size = new WatchSnapshotLimiter();
        locks.forEach(
                (name, holders) -> holders.forEach(holder -> count(size, SnapshotSizeMonitor.lengthOf(name, holder))));
        return new LockChange.Snapshot(locks);
    }

    /** Returns a feed of records. */
    public static ChangeFeed<RecordChange> ofRecords(LockBackend backend, WatchRequest request) {
        return ofRecords(backend, request, new LoggingFailureHandler(backend.time()));
    }

    /** Returns a feed of records, for a backend that handles failed polls itself. */
    public static ChangeFeed<RecordChange> ofRecords(
            LockBackend backend, WatchRequest request, PollFailureHandler failureHandler) {
        KeyValueBackend store = backend.keyValues();
        Supplier<CompletableFuture<List<Entry>>> entries = request.isPrefix()
                ? () -> list(store, request.name(), "", new ArrayList<>(), new WatchSnapshotLimiter())
                : () -> store.get(request.name(), ReadConsistency.CONSISTENT)
                        .thenApply(found -> found.stream().toList());
        return new PollingChangeFeed<RecordChange>(
                backend.time(),
                request,
                () -> entries.get().thenApply(RecordChange.Snapshot::new),
                snapshot -> ((RecordChange.Snapshot) snapshot)
                        .entries().stream()
                                .map(entry -> List.of(entry.key(), entry.version(), entry.value()))
                                .toList(),
                failureHandler);
    }

    private static CompletableFuture<List<Entry>> list(
            KeyValueBackend store, String prefix, String after, List<Entry> entries, WatchSnapshotLimiter size) {
        return store.listForIteration(prefix, new ListOptions(after, ListOptions.MAX_LIMIT, ReadConsistency.CONSISTENT))
                .thenCompose(page -> {
                    page.entries().forEach(entry -> count(size, SnapshotSizeMonitor.lengthOf(entry)));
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
        if (lastDelivered == null) {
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
        Long pollStart = pollStartNanos;
        return pollStart != null && time.nanoTime() - pollStart > SLOW_NANOS;
    }

    private void poll(CompletableFuture<List<C>> events) {
        pollStartNanos = time.nanoTime();
        UserCallbacks.continueCall(
                events, CompletableFuture.completedFuture(query).thenCompose(Supplier::get), (snapshot, failure) -> {
                    isCaughtUp = failure == null && isCurrent();
                    pollStartNanos = null;
                    if (failure == null) {
                        failureHandler.succeeded();
                    }
                    if (failure != null && failureHandler.endsWatch(UserCallbacks.cause(failure))) {
                        events.completeExceptionally(failure);
                    } else if (failure != null || content.apply(snapshot).equals(lastDelivered)) {
                        isCaughtUp = failure == null;
                        pollLater(events);
                    } else {
                        lastDelivered = content.apply(snapshot);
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
    private static final class LoggingFailureHandler implements PollFailureHandler {
        private final TimeSource time;
        private @Nullable Long sinceNanos;
        private boolean isLogged;

        LoggingFailureHandler(TimeSource time) {
            this.time = time;
        }

        @Override
        public synchronized boolean endsWatch(Throwable failure) {
            if (isPermanent(failure)) {
                return true;
            }
            sinceNanos = sinceNanos == null ? time.nanoTime() : sinceNanos;
            if (!isLogged && time.nanoTime() - sinceNanos >= WatchFailureLogger.OUTAGE_NANOS) {
                isLogged = true;
                WatchFailureLogger.interrupted(String.valueOf(failure.getMessage()));
            }
            return false;
        }

        @Override
        public synchronized void succeeded() {
            if (isLogged) {
                WatchFailureLogger.resumed();
            }
            isLogged = false;
            sinceNanos = null;
        }
    }

    private synchronized void pollLater(CompletableFuture<List<C>> events) {
        if (!closed) {
            timer = time.schedule(() -> poll(events), intervalNanos);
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
