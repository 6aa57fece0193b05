package io.claviger.server.wire;

import io.claviger.server.access.Caller;
import io.claviger.server.gate.WatchRegistry;
import io.claviger.wire.Request;
import io.claviger.wire.Response;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Serves the watches of one connection. A response is built only when the connection has room for it, so none waits in
 * a queue (W4).
 */
final class NativeWatchHandler implements WatchRegistry.WatchOwner {
    private static final int MAX_WATCHES = 1_000;

    /** After this many watches, searched commands and changes, other tasks of the engine's thread get to run. */
    private static final int WORK_PER_ITERATION = 1_024;

    private final NativeSessionRegistry sessions;
    private final Caller caller;
    private final ResponseSink sink;
    private final Map<Long, WatchRegistry.Watcher> byId = new HashMap<>();
    private final Set<WatchRegistry.Watcher> woken = new LinkedHashSet<>();
    private final Set<WatchRegistry.Watcher> sending = new LinkedHashSet<>();
    private boolean scheduled;

    /** The connection that receives the responses. */
    interface ResponseSink {
        boolean hasRoom();

        void send(Response response);

        /** Ends the connection, so that the client continues on another one. */
        void interrupt();
    }

    NativeWatchHandler(NativeSessionRegistry sessions, Caller caller, ResponseSink sink) {
        this.sessions = sessions;
        this.caller = caller;
        this.sink = sink;
    }

    void handle(Request.OfWatch request) {
        switch (request) {
            case Request.Unwatch unwatch -> close(unwatch.watch());
            case Request.Watch watch -> {
                WatchRegistry.Watcher known = byId.get(watch.watch());
                if (known == null || !known.continueWith(watch)) {
                    close(watch.watch());
                    open(watch);
                }
            }
        }
    }

    private void open(Request.Watch request) {
        if (byId.size() < MAX_WATCHES) {
            byId.put(request.watch(), sessions.gate().watches().open(this, request));
        } else {
            sink.send(new Response.WatchRefused(
                    request.watch(),
                    Response.WatchRefused.Reason.TOO_MANY,
                    "this client has reached its limit of 1,000 watches. Close some, or watch a prefix"));
        }
    }

    @Override
    public Caller caller() {
        return caller;
    }

    @Override
    public void later(Runnable task) {
        sessions.later(task);
    }

    @Override
    public void wake(WatchRegistry.Watcher watcher) {
        woken.add(watcher);
        resume();
    }

    /** Must be called after the connection has sent its responses, and when it has room again. */
    void flushed() {
        if (sink.hasRoom()) {
            sending.forEach(WatchRegistry.Watcher::sent);
            sending.clear();
        }
        resume();
    }

    /** Serves the woken watches in a later iteration of the event loop. */
    private void resume() {
        if (!scheduled && !woken.isEmpty() && sink.hasRoom()) {
            scheduled = true;
            later(this::serveWoken);
        }
    }

    private void serveWoken() {
        scheduled = false;
        long work = 0;
        while (work++ < WORK_PER_ITERATION && !woken.isEmpty() && sink.hasRoom()) {
            WatchRegistry.Watcher watcher = woken.iterator().next();
            woken.remove(watcher);
            if (watcher.isInterrupted()) {
                sink.interrupt();
                return;
            }
            work += watcher.commandsBehind();
            Response.OfWatch response = watcher.read(false).orElse(null);
            if (response instanceof Response.Changes changes) {
                // Even a short snapshot may have read all names.
                work += changes.batch().isSnapshot()
                        ? WORK_PER_ITERATION
                        : changes.batch().changes().size();
                sending.add(watcher);
                sink.send(response);
            } else if (response != null) {
                work += WORK_PER_ITERATION;
                close(response.watch());
                sink.send(response);
            }
        }
        resume();
    }

    private void close(long id) {
        WatchRegistry.Watcher watcher = byId.remove(id);
        if (watcher != null) {
            watcher.close();
            woken.remove(watcher);
            sending.remove(watcher);
        }
    }

    void close() {
        List.copyOf(byId.keySet()).forEach(this::close);
    }
}
