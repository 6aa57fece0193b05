package io.claviger.local;

import io.claviger.RejectedException;
import io.claviger.engine.ChangeBatch;
import io.claviger.engine.ChangeCursor;
import io.claviger.engine.ChangeLog;
import io.claviger.engine.WatchSelection;
import io.claviger.engine.WatchSnapshotLimiter;
import io.claviger.spi.ChangeFeed;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The watches of one client of a {@link LocalSpace}. Their state is guarded by the lock of the space. */
final class LocalWatches {
    private final LocalSpace space;
    private final Set<Feed<?>> open = new LinkedHashSet<>();
    private boolean clientClosed;

    LocalWatches(LocalSpace space) {
        this.space = space;
    }

    <C> ChangeFeed<C> feed(WatchSelection selection, Function<ChangeBatch, List<C>> events) {
        return space.query(machine ->
                new Feed<>(machine.keepChanges(ChangeLog.MAX_CHANGES, ChangeLog.MAX_BYTES), selection, events));
    }

    /** Fails all watches, because the client is closed. */
    void close() {
        space.locked(() -> {
            clientClosed = true;
            open.forEach(Feed::answer);
        });
    }

    private final class Feed<C> implements ChangeFeed<C> {
        private final ChangeCursor cursor;
        private final Function<ChangeBatch, List<C>> events;
        private @Nullable CompletableFuture<List<C>> asked;
        private boolean closed;

        Feed(ChangeLog log, WatchSelection selection, Function<ChangeBatch, List<C>> events) {
            this.events = events;
            this.cursor = log.open(selection, 0, () -> space.afterwards(() -> space.locked(this::answer)));
        }

        @Override
        public CompletableFuture<List<C>> next() {
            CompletableFuture<List<C>> next = new CompletableFuture<>();
            space.locked(() -> {
                if (!closed) {
                    open.add(this);
                    asked = next;
                    answer();
                }
            });
            return next;
        }

        private void answer() {
            CompletableFuture<List<C>> next = asked;
            if (next == null) {
                return;
            }
            Optional<ChangeBatch> batch = clientClosed ? Optional.empty() : cursor.read(name -> true);
            if (batch.isEmpty()) {
                asked = null;
                String why = clientClosed ? "the client is closed" : WatchSnapshotLimiter.TOO_LARGE;
                space.afterwards(() -> next.completeExceptionally(new RejectedException(why)));
            } else if (!batch.get().isEmpty()) {
                asked = null;
                space.afterwards(() -> next.complete(events.apply(batch.get())));
            }
        }

        @Override
        public void close() {
            space.locked(() -> {
                closed = true;
                asked = null;
                cursor.reset();
                open.remove(this);
            });
        }
    }
}
