package io.claviger.client;

import io.claviger.RejectedException;
import io.claviger.backend.EngineErrorTranslator;
import io.claviger.backend.UserCallbacks;
import io.claviger.engine.ChangeBatch;
import io.claviger.engine.WatchSelection;
import io.claviger.internal.failure.AccessDenialReason;
import io.claviger.internal.failure.Reasons;
import io.claviger.spi.ChangeFeed;
import io.claviger.spi.TimeSource;
import io.claviger.watch.WatchFailureLogger;
import io.claviger.wire.NativeProtocol;
import io.claviger.wire.Request;
import io.claviger.wire.Response;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the watches of a client running across connections. A server knows a watch only for one connection, so each new
 * connection requests it again, from the watch's position (W3). A new connection may also lead to a server of another
 * version. If that server does not support watches, they poll. The state is confined to the loop.
 */
final class RemoteWatches {
    private final Connector connector;
    private final TimeSource time;
    private final Executor callbacks;
    private final WatchTransport session;

    private final Map<Long, WatchFeed<?>> open = new LinkedHashMap<>();
    private final AtomicLong ids = new AtomicLong();
    private volatile boolean pushed = true;
    private @Nullable String endReason;

    /** The number of the connection that a server has accepted; 0 = there is none. */
    private volatile int connection;

    private int connections;
    private volatile boolean isUsed;
    private TimeSource.@Nullable Timer outage;
    private boolean isOutageLogged;

    /** The session of the client. */
    interface WatchTransport {
        /** Sends a request, if the server has accepted the connection and has watches. */
        void send(Request request);

        /** Returns whether the server has stopped responding on a connection that stays open. Thread-safe. */
        boolean isSilent();

        /** Returns why there is no connection. */
        String lastError();
    }

    RemoteWatches(Connector connector, TimeSource time, Executor callbacks, WatchTransport session) {
        this.connector = connector;
        this.time = time;
        this.callbacks = callbacks;
        this.session = session;
    }

    /** Returns a new feed. Thread-safe. */
    <C> ChangeFeed<C> feed(
            WatchSelection selection, Function<ChangeBatch, List<C>> events, Supplier<ChangeFeed<C>> polling) {
        return new WatchFeed<>(selection, events, polling);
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
        connection = ++connections;
        stopOutage();
        if (isOutageLogged) {
            isOutageLogged = false;
            log(WatchFailureLogger::resumed);
        }
        boolean pollsAlready = !pushed;
        pushed = level > NativeProtocol.LEVEL_WITHOUT_WATCHES;
        if (pushed || !pollsAlready) {
            List.copyOf(open.values()).forEach(WatchFeed::requestChanges);
        }
    }

    /** Records that the connection has ended. Thread-safe. */
    void disconnected() {
        connection = 0;
        if (isUsed) {
            connector.execute(this::timeOutage);
        }
    }

    private void timeOutage() {
        if (connection == 0 && outage == null && !isOutageLogged && endReason == null) {
            outage = time.schedule(() -> connector.execute(this::logOutage), WatchFailureLogger.OUTAGE_NANOS);
        }
    }

    private void logOutage() {
        if (outage != null && !open.isEmpty()) {
            isOutageLogged = true;
            String lastError = session.lastError();
            log(() -> WatchFailureLogger.interrupted(lastError));
        }
        stopOutage();
    }

    private void stopOutage() {
        if (outage != null) {
            outage.cancel();
            outage = null;
        }
    }

    /** A log may block, and the loop sends the heartbeats of all clients. */
    private void log(Runnable line) {
        UserCallbacks.run(callbacks, line);
    }

    void onResponse(Response.OfWatch response) {
        WatchFeed<?> feed = open.get(response.watch());
        if (feed == null) {
            return;
        }
        switch (response) {
            case Response.Changes changes -> feed.received(changes);
            case Response.WatchRefused refused -> {
                RejectedException failure = new RejectedException(refused.message());
                feed.fail(
                        switch (refused.reason()) {
                            case NOT_ALLOWED -> EngineErrorTranslator.notAllowed(refused.message());
                            case TOO_MANY -> Reasons.attach(failure, AccessDenialReason.LIMIT);
                            case TOO_LARGE -> failure;
                        });
            }
        }
    }

    /** Fails all current and later watches. Thread-safe. */
    void end(String reason) {
        connector.execute(() -> {
            endReason = reason;
            stopOutage();
            List.copyOf(open.values()).forEach(WatchFeed::requestChanges);
        });
    }

    private final class WatchFeed<C> implements ChangeFeed<C> {
        private final long id = ids.incrementAndGet();
        private final WatchSelection selection;
        private final Function<ChangeBatch, List<C>> events;
        private final Supplier<ChangeFeed<C>> polling;
        private volatile @Nullable ChangeFeed<C> poller;
        private @Nullable CompletableFuture<List<C>> pendingFuture;
        private long position;
        private long view;
        private boolean closed;
        private volatile boolean partial;

        /** The latest connection whose server had no further changes. */
        private int caughtUpOn;

        /** The same connection, once the listener has handled that response. */
        private volatile int currentOn;

        WatchFeed(WatchSelection selection, Function<ChangeBatch, List<C>> events, Supplier<ChangeFeed<C>> polling) {
            this.selection = selection;
            this.events = events;
            this.polling = polling;
        }

        @Override
        public CompletableFuture<List<C>> next() {
            CompletableFuture<List<C>> next = new ResponseFuture<>(connector);
            connector.execute(() -> {
                if (!closed) {
                    open.put(id, this);
                    pendingFuture = next;
                    isUsed = true;
                    timeOutage();
                    requestChanges();
                }
            });
            return next;
        }

        @Override
        public boolean isCurrent() {
            int now = connection;
            ChangeFeed<C> polled = poller;
            return now != 0 && !session.isSilent() && (polled == null ? currentOn == now : polled.isCurrent());
        }

        @Override
        public boolean isPartial() {
            return partial;
        }

        private void requestChanges() {
            if (pendingFuture == null) {
                return;
            }
            if (endReason != null) {
                fail(new RejectedException(endReason));
            } else if (pushed) {
                stopPolling();
                currentOn = caughtUpOn;
                session.send(new Request.Watch(id, selection, position, view));
            } else {
                poll();
            }
        }

        private void received(Response.Changes changes) {
            position = changes.batch().position();
            view = changes.view();
            partial = changes.partial();
            caughtUpOn = changes.more() ? caughtUpOn : connection;
            if (changes.batch().isEmpty()) {
                requestChanges();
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
            takePendingFuture().ifPresent(next -> next.complete(found));
        }

        private void fail(Throwable failure) {
            takePendingFuture().ifPresent(next -> next.completeExceptionally(failure));
        }

        private Optional<CompletableFuture<List<C>>> takePendingFuture() {
            Optional<CompletableFuture<List<C>>> next = Optional.ofNullable(pendingFuture);
            pendingFuture = null;
            return next;
        }

        @Override
        public void close() {
            connector.execute(() -> {
                closed = true;
                pendingFuture = null;
                stopPolling();
                if (open.remove(id) != null) {
                    session.send(new Request.Unwatch(id));
                }
            });
        }
    }
}
