package io.claviger.client;

import io.claviger.RejectedException;
import io.claviger.engine.ChangeBatch;
import io.claviger.engine.Selection;
import io.claviger.internal.Denial;
import io.claviger.internal.Reasons;
import io.claviger.spi.ChangeFeed;
import io.claviger.spi.Refusals;
import io.claviger.wire.Protocol;
import io.claviger.wire.Request;
import io.claviger.wire.Response;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The watches of a client. A server knows a watch only for one connection, so each new connection asks again, from the watch's
 * position (W3). Each may also lead to a server of another version. If that has no watches, they poll. The state is confined to the loop.
 */
final class RemoteWatches {
    private final Connector connector;

    /** Sends a request, if the server has accepted the connection and has watches. */
    private final Consumer<Request> sender;

    private final Map<Long, Feed<?>> open = new LinkedHashMap<>();
    private final AtomicLong ids = new AtomicLong();
    private volatile boolean pushed = true;
    private @Nullable String endReason;

    RemoteWatches(Connector connector, Consumer<Request> sender) {
        this.connector = connector;
        this.sender = sender;
    }

    /** Returns a new feed. Thread-safe. */
    <C> ChangeFeed<C> feed(
            Selection selection, Function<ChangeBatch, List<C>> events, Supplier<ChangeFeed<C>> polling) {
        return new Feed<>(selection, events, polling);
    }

    /** Returns whether the latest server has watches. Thread-safe. */
    boolean arePushed() {
        return pushed;
    }

    boolean awaitChanges() {
        return pushed && !open.isEmpty();
    }

    /** Continues the watches on a connection that a server has accepted. */
    void connected(int level) {
        boolean pollsAlready = !pushed;
        pushed = level > Protocol.LEVEL_WITHOUT_WATCHES;
        if (pushed || !pollsAlready) {
            List.copyOf(open.values()).forEach(Feed::ask);
        }
    }

    void answered(Response.OfWatch answer) {
        Feed<?> feed = open.get(answer.watch());
        if (feed == null) {
            return;
        }
        if (answer instanceof Response.Changes changes) {
            feed.received(changes);
        } else if (answer instanceof Response.WatchRefused refused) {
            RejectedException failure = new RejectedException(refused.message());
            feed.fail(
                    switch (refused.reason()) {
                        case NOT_ALLOWED -> Refusals.notAllowed(refused.message());
                        case TOO_MANY -> Reasons.attach(failure, Denial.LIMIT);
                        case TOO_LARGE -> failure;
                    });
        }
    }

    /** Fails all current and later watches. Thread-safe. */
    void end(String reason) {
        connector.execute(() -> {
            endReason = reason;
            List.copyOf(open.values()).forEach(Feed::ask);
        });
    }

    private final class Feed<C> implements ChangeFeed<C> {
        private final long id = ids.incrementAndGet();
        private final Selection selection;
        private final Function<ChangeBatch, List<C>> events;
        private final Supplier<ChangeFeed<C>> polling;
        private @Nullable ChangeFeed<C> poller;
        private @Nullable CompletableFuture<List<C>> asked;
        private long position;
        private long view;
        private boolean closed;

        Feed(Selection selection, Function<ChangeBatch, List<C>> events, Supplier<ChangeFeed<C>> polling) {
            this.selection = selection;
            this.events = events;
            this.polling = polling;
        }

        @Override
        public CompletableFuture<List<C>> next() {
            CompletableFuture<List<C>> next = new AnswerFuture<>(connector);
            connector.execute(() -> {
                if (!closed) {
                    open.put(id, this);
                    asked = next;
                    ask();
                }
            });
            return next;
        }

        private void ask() {
            if (asked == null) {
                return;
            }
            if (endReason != null) {
                fail(new RejectedException(endReason));
            } else if (pushed) {
                stopPolling();
                sender.accept(new Request.Watch(id, selection, position, view));
            } else {
                poll();
            }
        }

        private void received(Response.Changes changes) {
            position = changes.batch().position();
            view = changes.view();
            if (changes.batch().isEmpty()) {
                ask();
            } else {
                complete(events.apply(changes.batch()));
            }
        }

        private void poll() {
            ChangeFeed<C> current = poller == null ? polling.get() : poller;
            poller = current;
            position = 0;
            var unused = current.next()
                    .whenComplete((snapshot, failure) -> connector.execute(() -> {
                        if (poller != current) {
                            return;
                        }
                        if (failure == null) {
                            complete(snapshot);
                        } else {
                            fail(failure);
                        }
                    }));
        }

        private void stopPolling() {
            if (poller != null) {
                poller.close();
                poller = null;
            }
        }

        private void complete(List<C> found) {
            takeAsked().ifPresent(next -> next.complete(found));
        }

        private void fail(Throwable failure) {
            takeAsked().ifPresent(next -> next.completeExceptionally(failure));
        }

        private Optional<CompletableFuture<List<C>>> takeAsked() {
            Optional<CompletableFuture<List<C>>> next = Optional.ofNullable(asked);
            asked = null;
            return next;
        }

        @Override
        public void close() {
            connector.execute(() -> {
                closed = true;
                asked = null;
                stopPolling();
                if (open.remove(id) != null) {
                    sender.accept(new Request.Unwatch(id));
                }
            });
        }
    }
}
