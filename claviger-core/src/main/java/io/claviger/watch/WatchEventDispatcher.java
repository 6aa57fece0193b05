package io.claviger.watch;

import io.claviger.LockChange;
import io.claviger.Watch;
import io.claviger.backend.UserCallbacks;
import io.claviger.kv.RecordChange;
import io.claviger.spi.ChangeFeed;
import io.claviger.spi.LockBackend;
import io.claviger.spi.TimeSource;
import io.claviger.spi.WatchRequest;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** A watch that repeats two steps: it requests events from its feed, and passes them to the listener (W5). */
public final class WatchEventDispatcher<C> implements Watch {
    /** A listener that has had its events for longer than this is not current: 10 s. */
    private static final long LATE_NANOS = 10_000_000_000L;

    private final ChangeFeed<C> feed;
    private final Executor executor;
    private final TimeSource time;
    private final Consumer<? super C> listener;
    private final Consumer<Throwable> onFailure;
    private final CompletableFuture<Void> ended = new CompletableFuture<>();
    private final AtomicInteger pendingRequests = new AtomicInteger();
    private volatile boolean hasBegun;

    /** When the listener got the events that it is handling; null = there are none. */
    private volatile @Nullable Long arrivedNanos;

    private WatchEventDispatcher(
            ChangeFeed<C> feed,
            Executor executor,
            TimeSource time,
            Consumer<? super C> listener,
            Consumer<Throwable> onFailure) {
        this.feed = feed;
        this.executor = executor;
        this.time = time;
        this.listener = listener;
        this.onFailure = onFailure;
    }

    /** Starts a watch of locks, which logs its failure. */
    public static Watch ofLocks(LockBackend backend, WatchRequest request, Consumer<? super LockChange> listener) {
        Objects.requireNonNull(listener, "listener");
        String description = WatchFailureLogger.describe("lock", request);
        Consumer<LockChange> sizeMonitor = new SnapshotSizeMonitor(description)::track;
        return logged(backend, backend.watchLocks(request), sizeMonitor.andThen(listener), description);
    }

    /** Starts a watch of records, which logs its failure. */
    public static Watch ofRecords(LockBackend backend, WatchRequest request, Consumer<? super RecordChange> listener) {
        Objects.requireNonNull(listener, "listener");
        String description = WatchFailureLogger.describe("record", request);
        Consumer<RecordChange> sizeMonitor = new SnapshotSizeMonitor(description)::track;
        return logged(backend, backend.watchRecords(request), sizeMonitor.andThen(listener), description);
    }

    private static <C> Watch logged(LockBackend backend, ChangeFeed<C> feed, Consumer<C> listener, String description) {
        return start(feed, backend.executor(), backend.time(), listener, failure -> {
            if (!backend.isClientClosed()) {
                WatchFailureLogger.failed(description, failure);
            }
        });
    }

    /**
     * Starts a watch whose listener runs on an executor.
     *
     * @param onFailure gets the failure that ends the watch, before {@link #ended} does
     */
    public static <C> Watch start(
            ChangeFeed<C> feed,
            Executor executor,
            TimeSource time,
            Consumer<? super C> listener,
            Consumer<Throwable> onFailure) {
        WatchEventDispatcher<C> watch = new WatchEventDispatcher<>(feed, executor, time, listener, onFailure);
        watch.requestEvents();
        return watch;
    }

    /** Loops instead of recursing, for an executor that runs its tasks in the calling thread. */
    private void requestEvents() {
        if (pendingRequests.getAndIncrement() == 0) {
            do {
                UserCallbacks.whenDone(executor, feed.next(), this::deliver);
            } while (pendingRequests.decrementAndGet() > 0);
        }
    }

    private void deliver(List<C> events, @Nullable Throwable failure) {
        if (failure != null) {
            fail(UserCallbacks.cause(failure));
            return;
        }
        arrivedNanos = time.nanoTime();
        try {
            for (int i = 0; i < events.size() && !ended.isDone(); i++) {
                listener.accept(events.get(i));
            }
            arrivedNanos = null;
            hasBegun = true;
            if (!ended.isDone()) {
                requestEvents();
            }
        } catch (Throwable thrown) {
            // Other languages of the JVM throw checked exceptions too.
            fail(thrown);
        }
    }

    private void fail(Throwable cause) {
        feed.close();
        if (!ended.isDone()) {
            UserCallbacks.runHere(() -> onFailure.accept(cause));
        }
        ended.completeExceptionally(cause);
    }

    @Override
    public boolean isCurrent() {
        Long arrived = arrivedNanos;
        boolean isLate = arrived != null && time.nanoTime() - arrived > LATE_NANOS;
        return hasBegun && !isLate && !ended.isDone() && feed.isCurrent();
    }

    @Override
    public boolean isPartial() {
        return feed.isPartial();
    }

    @Override
    public CompletableFuture<Void> ended() {
        return ended.copy();
    }

    @Override
    public void close() {
        feed.close();
        ended.complete(null);
    }
}
