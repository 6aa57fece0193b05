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

/** The watches of one client of a {@link LocalLockSpace}. Their state is guarded by the lock of the space. */
final class LocalWatchRegistry {
    private final LocalLockSpace space;
    private final Set<LocalChangeFeed<?>> open = new LinkedHashSet<>();
    private boolean clientClosed;

    LocalWatchRegistry(LocalLockSpace space) {
        this.space = space;
    }

    <C> ChangeFeed<C> feed(WatchSelection selection, Function<ChangeBatch, List<C>> events) {
        return space.query(machine -> new LocalChangeFeed<>(
                machine.keepChanges(ChangeLog.MAX_CHANGES, ChangeLog.MAX_BYTES), selection, events));
    }

    /** Fails all watches, because the client is closed. */
    void close() {
        space.locked(() -> {
            clientClosed = true;
            open.forEach(LocalChangeFeed::completePending);
        });
    }

    private final class LocalChangeFeed<C> implements ChangeFeed<C> {
        private final ChangeCursor cursor;
        private final Function<ChangeBatch, List<C>> events;
        private @Nullable CompletableFuture<List<C>> pending;
        private boolean closed;

        LocalChangeFeed(ChangeLog log, WatchSelection selection, Function<ChangeBatch, List<C>> events) {
            this.events = events;
            this.cursor = log.open(selection, 0, () -> space.runAfterUnlock(() -> space.locked(this::completePending)));
        }

        @Override
        public CompletableFuture<List<C>> next() {
            CompletableFuture<List<C>> next = new CompletableFuture<>();
            space.locked(() -> {
                if (!closed) {
                    open.add(this);
                    pending = next;
                    completePending();
                }
            });
            return next;
        }

        private void completePending() {
            CompletableFuture<List<C>> next = pending;
            if (next == null) {
                return;
            }
            Optional<ChangeBatch> batch = clientClosed ? Optional.empty() : cursor.read(name -> true);
            if (batch.isEmpty()) {
                pending = null;
                String reason = clientClosed ? "the client is closed" : WatchSnapshotLimiter.TOO_LARGE;
                space.runAfterUnlock(() -> next.completeExceptionally(new RejectedException(reason)));
            } else if (!batch.get().isEmpty()) {
                pending = null;
                space.runAfterUnlock(() -> next.complete(events.apply(batch.get())));
            }
        }

        @Override
        public void close() {
            space.locked(() -> {
                closed = true;
                pending = null;
                cursor.reset();
                open.remove(this);
            });
        }
    }
}
