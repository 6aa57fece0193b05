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

/** A watch that repeats two steps: it asks its feed for events, and passes them to the listener (W5). */
public final class FeedWatch<C> implements Watch {
    /** A listener that has had its events for longer than this is not current: 10 s. */
    private static final long LATE_NANOS = 10_000_000_000L;

    private final ChangeFeed<C> feed;
    private final Executor executor;
    private final TimeSource time;
    private final Consumer<? super C> listener;
    private final Consumer<Throwable> failures;
    private final CompletableFuture<Void> ended = new CompletableFuture<>();
    private final AtomicInteger asks = new AtomicInteger();
    private volatile boolean hasBegun;

    /** When the listener got the events that it is handling; null = there are none. */
    private volatile @Nullable Long arrivedNanos;

    private FeedWatch(
            ChangeFeed<C> feed,
            Executor executor,
            TimeSource time,
            Consumer<? super C> listener,
            Consumer<Throwable> failures) {
        this.feed = feed;
        this.executor = executor;
        this.time = time;
        this.listener = listener;
        this.failures = failures;
    }

    /** Starts a watch of locks, which logs its failure. */
    public static Watch ofLocks(LockBackend backend, WatchRequest request, Consumer<? super LockChange> listener) {
        Objects.requireNonNull(listener, "listener");
        String words = WatchLog.describe("lock", request);
        Consumer<LockChange> growth = new Growth(words)::follow;
        return logged(backend, backend.watchLocks(request), growth.andThen(listener), words);
    }

    /** Starts a watch of records, which logs its failure. */
    public static Watch ofRecords(LockBackend backend, WatchRequest request, Consumer<? super RecordChange> listener) {
        Objects.requireNonNull(listener, "listener");
        String words = WatchLog.describe("record", request);
        Consumer<RecordChange> growth = new Growth(words)::follow;
        return logged(backend, backend.watchRecords(request), growth.andThen(listener), words);
    }

    private static <C> Watch logged(LockBackend backend, ChangeFeed<C> feed, Consumer<C> listener, String words) {
        return start(feed, backend.executor(), backend.time(), listener, failure -> {
            if (!backend.isClientClosed()) {
                WatchLog.failed(words, failure);
            }
        });
    }

    /**
     * Starts a watch whose listener runs on an executor.
     *
     * @param failures gets the failure that ends the watch, before {@link #ended} does
     */
    public static <C> Watch start(
            ChangeFeed<C> feed,
            Executor executor,
            TimeSource time,
            Consumer<? super C> listener,
            Consumer<Throwable> failures) {
        FeedWatch<C> watch = new FeedWatch<>(feed, executor, time, listener, failures);
        watch.ask();
        return watch;
    }

    /** Loops instead of recursing, for an executor that runs its tasks in the calling thread. */
    private void ask() {
        if (asks.getAndIncrement() == 0) {
            do {
                UserCallbacks.whenDone(executor, feed.next(), this::deliver);
            } while (asks.decrementAndGet() > 0);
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
                ask();
            }
        } catch (Throwable thrown) {
            // Other languages of the JVM throw checked exceptions too.
            fail(thrown);
        }
    }

    private void fail(Throwable cause) {
        feed.close();
        if (!ended.isDone()) {
            UserCallbacks.runHere(() -> failures.accept(cause));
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
