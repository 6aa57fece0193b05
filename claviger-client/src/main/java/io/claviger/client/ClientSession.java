package io.claviger.client;

import io.claviger.LossReason;
import io.claviger.ServerAddress;
import io.claviger.backend.UserCallbacks;
import io.claviger.client.PendingRequest.FailureCause;
import io.claviger.engine.ByteReader;
import io.claviger.engine.CorruptDataException;
import io.claviger.engine.Event;
import io.claviger.engine.OwnerKey;
import io.claviger.spi.SendTime;
import io.claviger.spi.TimeSource;
import io.claviger.wire.Request;
import io.claviger.wire.Response;
import io.claviger.wire.ServerFrame;
import java.nio.ByteBuffer;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * A client's session with the server. It continues over any number of connections.
 *
 * <p><b>Frames.</b> Any thread may add a request to a queue. The loop makes frames of the queued requests. Requests that arrive while a
 * frame is being sent leave together in the next frame. A request gets its number when it is first sent.
 *
 * <p><b>Broken connections.</b> The next connection continues the session and queries which grants are still held. It
 * sends the pending requests again, in the same order and with the same numbers (S8). Waiting lock requests are sent
 * again under their owner keys.
 *
 * <p><b>Time.</b> A heartbeat renews the session and its leases. Validity counts from the time at which the confirmed frame was sent, never
 * from the response (S7). On a new connection, a confirmation counts only after the server has reported which grants
 * were lost meanwhile. If the session's validity ends without a confirmation, the client gives up the session and opens
 * another one, because its holders have already been notified that their locks are lost.
 *
 * <p>The state is guarded by this object's monitor. Connections are used on the loop. Listeners are called there too, outside the monitor.
 */
final class ClientSession implements RequestSender, ReconnectScheduler.ReconnectableSession {
    private final ClientSettings settings;
    private final TimeSource time;
    private final Connector connector;
    private final SessionListener listener;
    private final ReconnectScheduler reconnector;
    private final HeartbeatScheduler heartbeats;
    private final ServerPingMonitor pings;
    private final RemoteWatches watches;
    private final GrantVerificationTracker verification = new GrantVerificationTracker();
    private final Runnable flushTask = this::flush;
    private final long ttlNanos;

    /** All fields below are guarded by this. */
    private final SendQueue queue;

    private final OutageTimeoutPolicy outage;
    private Connector.@Nullable Stream stream;
    private @Nullable FrameReceiver incoming;
    private boolean ready;
    private boolean flushing;
    private long id;
    private OwnerKey secret = new OwnerKey(0, 0);
    private int attachment;

    /** Whether the server has accepted this connection. */
    private boolean attached;

    private PendingRequest.@Nullable Failure ended;

    ClientSession(ClientSettings settings, TimeSource time, Connector connector, SessionListener listener) {
        this.settings = settings;
        this.time = time;
        this.connector = connector;
        this.listener = listener;
        this.ttlNanos = settings.sessionTtl().toNanos();
        this.watches = new RemoteWatches(connector, time, settings.executor(), new SessionWatchTransport());
        TimerHandler timers = new TimerHandler();
        this.heartbeats = new HeartbeatScheduler(ttlNanos, time, connector::execute, timers);
        this.pings = new ServerPingMonitor(settings, time, connector::execute, listener, timers);
        this.queue = new SendQueue(
                heartbeats::sent, connector.framesUnderWay(), new RequestBatchingPolicy(time, connector::isShared));
        this.outage = new OutageTimeoutPolicy(settings, time, queue);
        this.reconnector = new ReconnectScheduler(settings, time, connector::execute, this);
    }

    /** Opens the first session. If that fails, the future has the exception for the user. */
    CompletableFuture<Void> open() {
        return reconnector.open();
    }

    RemoteWatches watches() {
        return watches;
    }

    HeartbeatScheduler heartbeats() {
        return heartbeats;
    }

    @Override
    public SendTime now() {
        return SendTime.now(time);
    }

    @Override
    public <T> CompletableFuture<T> newFuture() {
        StackOverflowGuard.check();
        return new ResponseFuture<>(connector);
    }

    @Override
    public void submit(PendingRequest request) {
        // On the loop, so that callers and the loop do not wait for each other's monitor.
        connector.execute(() -> enqueue(request));
    }

    private void enqueue(PendingRequest request) {
        PendingRequest.Failure refusal;
        boolean flush;
        synchronized (this) {
            refusal = ended != null ? ended : outage.add(request, id != 0);
            flush = beginFlush();
        }
        if (refusal != null) {
            request.fail(refusal);
        }
        flushIf(flush);
    }

    @Override
    public synchronized boolean removeUnsent(PendingRequest request) {
        return outage.takeBack(request);
    }

    @Override
    public void heartbeat() {
        sendUnnumbered(SendQueue.HEARTBEAT);
    }

    /** Adds a request without a number to the next frame. Does nothing without a connection. */
    void sendUnnumbered(Request request) {
        boolean flush;
        synchronized (this) {
            if (!ready) {
                return;
            }
            queue.addUnnumbered(request);
            flush = beginFlush();
        }
        flushIf(flush);
    }

    // ------------------------------------------------------------------------------------------ sending, on the loop

    @Override
    public void connect(ServerAddress server) {
        FrameReceiver receiver = new FrameReceiver();
        boolean attaching;
        boolean flush = false;
        synchronized (this) {
            if (ended != null || stream != null) {
                return;
            }
            attaching = id != 0;
            incoming = receiver;
            attached = false;
            outage.connecting();
            stream = connector.open(server, receiver);
            SendTime now = now();
            stream.send(queue.opening(opening(), now));
            if (pings.isEnabled()) {
                stream.send(queue.ping());
            }
            List<OwnerKey> held = attaching ? listener.held() : List.of();
            verification.begin(now, held.size());
            if (attaching) {
                queue.prepareResend(held);
                ready = true;
                flush = beginFlush();
            }
        }
        flushIf(flush);
        if (attaching) {
            listener.attached();
        }
    }

    private Request.Opening opening() {
        String password = settings.password();
        return id == 0
                ? new Request.Open(password, ttlNanos, settings.label().get())
                : new Request.Attach(password, id, secret, ++attachment);
    }

    /** Returns whether the caller must flush after it has left the monitor. */
    private boolean beginFlush() {
        if (ready && !flushing && queue.hasNext()) {
            flushing = true;
            return true;
        }
        return false;
    }

    private void flushIf(boolean flushBegun) {
        if (flushBegun) {
            connector.execute(flushTask);
        }
    }

    private void flush() {
        while (true) {
            Connector.Stream to;
            ByteBuffer frame;
            synchronized (this) {
                to = stream;
                if (!ready || to == null || !queue.hasNext()) {
                    flushing = false;
                    return;
                }
                if (queue.awaitsCallers()) {
                    break;
                }
                frame = queue.next(now());
            }
            // Outside the monitor, so that no caller waits meanwhile. Frames are made on the loop only, so the buffer
            // stays unchanged.
            to.send(frame);
            pings.sent();
        }
        // The requests arrive as tasks of the loop, so this task must not wait for them.
        SpinWaitPolicy.yieldCore();
        connector.execute(flushTask);
    }

    // ------------------------------------------------------------------------------------------ receiving, on the loop

    /** Receives the frames of one connection. Ignores them after a newer connection has replaced it. */
    private final class FrameReceiver implements Connector.Listener {
        @Override
        public void received(ByteReader bytes) {
            ServerFrame frame;
            SendTime before;
            try {
                synchronized (ClientSession.this) {
                    if (incoming != this) {
                        return;
                    }
                    frame = ServerFrame.read(bytes, id);
                    before = queue.timeOf(frame.applied());
                    queue.forgetTimesBefore(frame.applied());
                }
            } catch (CorruptDataException invalid) {
                dropStream(new Connector.Ending(
                        false, "the server sent what the protocol does not allow: " + invalid.getMessage()));
                return;
            }
            pings.received(frame.responses().isEmpty());
            if (frame.responses().isEmpty()) {
                heartbeats.onPingResponse();
                reconnector.onPingResponse();
            }
            for (Response response : ResponseDeliveryOrder.of(frame.responses())) {
                if (!isCurrent()) {
                    return;
                }
                if (response.sequence() != 0) {
                    handleResponse(response);
                } else {
                    handleUnnumbered(response, before);
                }
            }
        }

        @Override
        public void ended(Connector.Ending ending) {
            synchronized (ClientSession.this) {
                if (incoming != this) {
                    return;
                }
                detach();
            }
            streamEnded(ending);
        }

        @Override
        public void waiterEnded() {
            if (isCurrent()) {
                listener.attached();
            }
        }

        @Override
        public void requestsFailed(String message) {
            if (isCurrent()) {
                List<PendingRequest> failed;
                synchronized (ClientSession.this) {
                    failed = queue.inFlight();
                }
                PendingRequest.fail(failed, FailureCause.UNREACHABLE, message);
                endAndReopen(LossReason.SESSION_LOST);
            }
        }

        private boolean isCurrent() {
            synchronized (ClientSession.this) {
                return incoming == this;
            }
        }
    }

    private void handleResponse(Response response) {
        PendingRequest request;
        SendTime sent;
        boolean flush;
        synchronized (this) {
            request = queue.complete(response);
            if (request == null) {
                return;
            }
            sent = request.sent == null ? now() : request.sent;
            flush = beginFlush();
        }
        flushIf(flush);
        if (!request.completed) {
            request.completed = true;
            try {
                request.handler.onResponse(response, sent);
            } catch (RuntimeException | Error broken) {
                // The session does not resend a request that has its response, so the caller would wait forever.
                request.handler.onFailure(
                        request.failure(FailureCause.UNREACHABLE, "this client has failed: " + broken));
                throw broken;
            }
        }
    }

    private void handleUnnumbered(Response response, @Nullable SendTime before) {
        if (response instanceof Response.EngineEvent eventResponse) {
            handleNotice(eventResponse.event(), before);
        } else if (response instanceof Response.Opened opened) {
            opened(opened);
        } else if (response instanceof Response.Accepted accepted) {
            reattached(accepted.level());
        } else if (response instanceof Response.OfWatch received) {
            watches.onResponse(received);
        } else if (response instanceof Response.HeartbeatApplied heartbeat) {
            confirmed(heartbeat.clientFrame());
        } else if (response instanceof Response.Verified verified) {
            verified(verified);
        } else if (response instanceof Response.Closed closed) {
            closed(closed);
        }
    }

    private void handleNotice(Event event, @Nullable SendTime before) {
        if (event instanceof Event.Granted granted) {
            if (!listener.granted(granted.key(), granted.token(), before)) {
                releaseUnused(granted.key());
            }
        } else if (event instanceof Event.Lost lost) {
            listener.lost(lost.key(), LossReason.valueOf(lost.reason().name()));
        } else if (event instanceof Event.Dismissed dismissed) {
            listener.dismissed(dismissed.key(), dismissed.denial());
        } else if (event instanceof Event.SessionEnded) {
            endAndReopen(LossReason.SESSION_LOST);
        } else if (event instanceof Event.Rejected rejected) {
            refused(rejected);
        }
    }

    private void opened(Response.Opened opened) {
        SendTime base;
        boolean flush;
        synchronized (this) {
            id = opened.session();
            secret = opened.secret();
            attachment = 1;
            attached = true;
            ready = true;
            outage.connected();
            base = verification.takeRenewal();
            pings.start();
            flush = beginFlush();
        }
        heartbeats.start(base == null ? now() : base);
        flushIf(flush);
        // Validity counts from the frame that opened the session. If the response was slow, much of it has already
        // passed.
        heartbeat();
        watches.connected(opened.level());
        reconnector.succeeded();
    }

    private void reattached(int level) {
        boolean flush;
        synchronized (this) {
            attached = true;
            outage.connected();
            pings.start();
            flush = beginFlush();
        }
        flushIf(flush);
        watches.connected(level);
        reconnector.succeeded();
        heartbeats.resume();
        confirmIfVerified();
    }

    private void verified(Response.Verified received) {
        received.notHeld().forEach(key -> listener.lost(key, LossReason.REVOKED));
        verification.verified(received.requested());
        confirmIfVerified();
    }

    private void confirmed(long clientFrame) {
        heartbeats.acknowledged(clientFrame);
        synchronized (this) {
            SendTime sent = queue.timeOf(clientFrame);
            if (sent != null) {
                verification.renewed(sent);
            }
        }
        confirmIfVerified();
    }

    private void confirmIfVerified() {
        SendTime base = verification.takeRenewal();
        if (base != null) {
            heartbeats.renewed(base);
        }
    }

    /** Handles the server's refusal to open or to continue the session. */
    private void refused(Event.Rejected refusal) {
        boolean open;
        synchronized (this) {
            open = id == 0;
            if (!attached) {
                queue.connectionRefused();
            }
        }
        if (open) {
            reconnector.refused(refusal);
        } else {
            endAndReopen(LossReason.SESSION_LOST);
        }
    }

    private void closed(Response.Closed closed) {
        Connector.Stream last;
        synchronized (this) {
            last = stream;
            if (!attached) {
                queue.connectionRefused();
            }
            detach();
        }
        if (last != null) {
            last.end();
            streamEnded(ConnectionErrors.announced(closed));
        }
    }

    private void streamEnded(Connector.Ending ending) {
        boolean bound;
        synchronized (this) {
            bound = ttlNanos == 0 && id != 0;
        }
        heartbeats.streamEnded();
        if (bound) {
            // The server has ended this session, or will end it as soon as it notices the broken connection.
            resetAndNotify(LossReason.SESSION_LOST);
        }
        reconnector.failed(ending);
    }

    // ------------------------------------------------------------------------------------------ the end

    @Override
    public void dropStream(Connector.Ending reason) {
        Connector.Stream dropped;
        synchronized (this) {
            dropped = stream;
            if (dropped == null) {
                return;
            }
            detach();
        }
        dropped.end();
        streamEnded(reason);
    }

    private void detach() {
        stream = null;
        incoming = null;
        ready = false;
        pings.stop();
        watches.disconnected();
        // If sending has failed with an exception, this is still set.
        flushing = false;
    }

    /** Ends the session, notifies the server if there is a connection, and opens another session. */
    private void endAndReopen(LossReason reason) {
        Connector.Stream last;
        synchronized (this) {
            if (id == 0) {
                return;
            }
            last = stream;
            if (last != null && reason != LossReason.SESSION_LOST) {
                last.send(queue.endSessionFrame());
            }
        }
        if (last != null) {
            last.end();
        }
        resetAndNotify(reason);
        if (last == null) {
            listener.unreachable(new PendingRequest.Failure(FailureCause.UNREACHABLE, true, reconnector.lastError()));
        }
        reconnector.reopenSession();
    }

    private void resetAndNotify(LossReason reason) {
        List<PendingRequest> dropped;
        synchronized (this) {
            dropped = resetSession();
        }
        heartbeats.stop();
        PendingRequest.fail(dropped, FailureCause.SESSION_ENDED, "the session has ended: " + reason);
        listener.sessionEnded(reason);
    }

    private List<PendingRequest> resetSession() {
        List<PendingRequest> dropped = queue.clear();
        id = 0;
        attachment = 0;
        verification.clear();
        detach();
        return dropped;
    }

    @Override
    public void failStale(Connector.Ending lastError) {
        Map<PendingRequest, PendingRequest.Failure> stale = new LinkedHashMap<>();
        boolean beginsToFailAtOnce;
        synchronized (this) {
            boolean failedAtOnce = outage.failsAtOnce();
            for (PendingRequest request : outage.takeStale(lastError, id != 0)) {
                stale.put(request, outage.failure(request, id != 0, lastError.trouble()));
            }
            beginsToFailAtOnce = !failedAtOnce && outage.failsAtOnce();
        }
        if (beginsToFailAtOnce) {
            // A log may block, and this thread sends the heartbeats of all clients.
            UserCallbacks.run(settings.executor(), () -> OutageTimeoutPolicy.warn(lastError.trouble()));
        }
        stale.forEach(PendingRequest::fail);
    }

    @Override
    public void end(FailureCause cause, String message) {
        List<PendingRequest> dropped;
        Connector.Stream last;
        synchronized (this) {
            if (ended != null) {
                return;
            }
            ended = new PendingRequest.Failure(cause, false, message);
            last = stream;
            dropped = resetSession();
        }
        heartbeats.stop();
        reconnector.stop();
        watches.end(message);
        if (last != null) {
            connector.execute(last::end);
        }
        PendingRequest.fail(dropped, cause, message);
        if (cause == FailureCause.REFUSED) {
            listener.sessionEnded(LossReason.SESSION_LOST);
        }
    }

    @Override
    public String describe(ServerAddress server) {
        return connector.describe(server);
    }

    @Override
    public synchronized boolean hasStream() {
        return stream != null;
    }

    @Override
    public synchronized boolean isConnecting() {
        return stream != null && stream.isConnecting();
    }

    @Override
    public synchronized boolean isReady() {
        return ready && !queue.holdsBack();
    }

    /** Returns whether there is a session, and a connection that has it or is about to continue it. */
    synchronized boolean isOpenOrAttaching() {
        return ready;
    }

    @Override
    public boolean isAwaited() {
        return listener.awaitsGrant() || hasRequests();
    }

    private synchronized boolean hasRequests() {
        return queue.hasRequests();
    }

    @Override
    public boolean isAlive() {
        return heartbeats.leftNanos() > 0;
    }

    @Override
    public String lastError() {
        return reconnector.lastError();
    }

    private final class SessionWatchTransport implements RemoteWatches.WatchTransport {
        /** An older server refuses a client that sends an unknown request, so this needs the level of the current connection. */
        @Override
        public void send(Request request) {
            synchronized (ClientSession.this) {
                if (!attached || !watches.arePushed()) {
                    return;
                }
            }
            sendUnnumbered(request);
        }

        @Override
        public boolean isSilent() {
            return pings.isSilent();
        }

        @Override
        public String lastError() {
            return reconnector.lastError();
        }
    }

    /** Acts on the timers of the heartbeats and the pings. */
    private final class TimerHandler
            implements HeartbeatScheduler.HeartbeatListener, ServerPingMonitor.MonitoredSession {
        @Override
        public boolean awaitsResponse() {
            return hasRequests() || heartbeats.isPending() || verification.isPending();
        }

        @Override
        public boolean awaitsChange() {
            return watches.awaitChanges();
        }

        @Override
        public void ping() {
            synchronized (ClientSession.this) {
                if (stream != null) {
                    stream.send(queue.ping());
                }
            }
        }

        @Override
        public void due() {
            heartbeat();
        }

        @Override
        public void silent() {
            reconnector.serverIsSilent();
            dropStream(new Connector.Ending(false, "the server does not answer"));
        }

        @Override
        public void expired(LossReason reason) {
            endAndReopen(reason);
        }
    }
}
