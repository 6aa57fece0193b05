package io.claviger.spi;

import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * The source of a watch's events. The client requests more events only when its listener has handled the previous ones,
 * so a feed needs no queue. Thread-safe.
 *
 * @param <C> the type of the events
 */
public interface ChangeFeed<C> extends AutoCloseable {
    /**
     * Requests the next events, and returns at once. The first event is a snapshot, and so is the one after a gap.
     *
     * <p>The future completes when there are events, perhaps on a thread of the backend. It fails only if the watch cannot continue.
     */
    CompletableFuture<List<C>> next();

    /**
     * Returns false from a failure of the backend until {@link #next} is called after the events that it has delayed. Never blocks.
     * See {@link io.claviger.Watch#isCurrent}.
     */
    default boolean isCurrent() {
        return true;
    }

    /** Returns the result of {@link io.claviger.Watch#isPartial}. Never blocks. */
    default boolean isPartial() {
        return false;
    }

    /** Frees the resources of this feed. Its futures need not complete afterwards. A second call has no effect. */
    @Override
    void close();
}
