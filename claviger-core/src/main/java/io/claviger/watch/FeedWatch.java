package io.claviger.watch;

import io.claviger.Watch;
import io.claviger.spi.Callbacks;
import io.claviger.spi.ChangeFeed;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** A watch that repeats two steps: it asks its feed for events, and passes them to the listener (W5). */
public final class FeedWatch<C> implements Watch {
    private final ChangeFeed<C> feed;
    private final Executor executor;
    private final Consumer<? super C> listener;
    private final CompletableFuture<Void> ended = new CompletableFuture<>();
    private final AtomicInteger asks = new AtomicInteger();

    private FeedWatch(ChangeFeed<C> feed, Executor executor, Consumer<? super C> listener) {
        this.feed = feed;
        this.executor = executor;
        this.listener = Objects.requireNonNull(listener, "listener");
    }

    /** Starts a watch whose listener runs on an executor. */
    public static <C> Watch start(ChangeFeed<C> feed, Executor executor, Consumer<? super C> listener) {
        FeedWatch<C> watch = new FeedWatch<>(feed, executor, listener);
        watch.ask();
        return watch;
    }

    /** Loops instead of recursing, for an executor that runs its tasks in the calling thread. */
    private void ask() {
        if (asks.getAndIncrement() == 0) {
            do {
                Callbacks.whenDone(executor, feed.next(), this::deliver);
            } while (asks.decrementAndGet() > 0);
        }
    }

    private void deliver(List<C> events, @Nullable Throwable failure) {
        if (failure != null) {
            fail(Callbacks.cause(failure));
            return;
        }
        try {
            for (int i = 0; i < events.size() && !ended.isDone(); i++) {
                listener.accept(events.get(i));
            }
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
        ended.completeExceptionally(cause);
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
