package io.claviger.client;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.claviger.ServerAddress;
import io.claviger.engine.ByteReader;
import io.claviger.engine.CorruptDataException;
import io.claviger.engine.OwnerKey;
import io.claviger.spi.SendTime;
import io.claviger.spi.TimeSource;
import io.claviger.wire.Request;
import io.claviger.wire.Response;
import io.claviger.wire.ServerFrame;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The current connection of a session. It sends the frames of a {@link SendQueue}, and reads those of the server. Requests that
 * arrive while a frame is being sent leave together in the next frame.
 *
 * <p>This object's monitor also guards the queue and the session. Streams are used on the loop.
 */
final class SessionConnection {
    enum Phase {
        DISCONNECTED,
        /** Requests wait for the response to the first frame. */
        OPENING,
        /** The first frame continues a session. Requests follow it at once. */
        REATTACHING,
        /** The server has accepted the connection. */
        OPEN
    }

    /** Is called on the loop and outside the monitor, unless a method says otherwise. */
    interface Listener {
        /** Returns the id of the session; 0 = none. Called in the monitor. */
        long sessionId();

        /** Learns that the connection is gone. Called in the monitor, by any thread. */
        void detached();

        /** Learns that the connection has broken, or was dropped. Follows {@link #detached}. */
        void ended(Connector.Ending ending);

        void pingAnswered();

        /**
         * Receives a response.
         *
         * @param before when the newest frame that the server had applied was sent; null = unknown
         */
        void received(Response response, @Nullable SendTime before);

        /** See {@link Connector.Listener#waiterEnded}. */
        void waiterEnded();

        /** See {@link Connector.Listener#requestsFailed}. */
        void requestsFailed(String message);
    }

    private final Connector connector;
    private final TimeSource time;
    private final ServerPingMonitor pings;
    private final Listener listener;
    private final Runnable flushTask = this::sendFrames;

    @GuardedBy("this")
    private final SendQueue queue;

    @GuardedBy("this")
    private Phase phase = Phase.DISCONNECTED;

    @GuardedBy("this")
    private Connector.@Nullable Stream stream;

    @GuardedBy("this")
    private @Nullable FrameReceiver incoming;

    @GuardedBy("this")
    private boolean flushing;

    SessionConnection(
            Connector connector, TimeSource time, SendQueue queue, ServerPingMonitor pings, Listener listener) {
        this.connector = connector;
        this.time = time;
        this.queue = queue;
        this.pings = pings;
        this.listener = listener;
    }

    synchronized Phase phase() {
        return phase;
    }

    /** Returns whether queued requests can be sent. */
    synchronized boolean takesRequests() {
        return phase == Phase.REATTACHING || phase == Phase.OPEN;
    }

    /** Returns whether the server's port has not accepted the connection yet. */
    synchronized boolean isConnecting() {
        return stream != null && stream.isConnecting();
    }

    /** Starts to connect, and returns when the first frame was sent. There must be no connection. */
    synchronized SendTime open(ServerAddress server, Supplier<Request.Opening> opening) {
        incoming = new FrameReceiver();
        stream = connector.open(server, incoming);
        phase = Phase.OPENING;
        SendTime now = SendTime.now(time);
        // If this fails, the stream ends, and the session tries again.
        stream.send(queue.opening(opening.get(), now));
        if (pings.isEnabled()) {
            ping();
        }
        return now;
    }

    /** Lets the pending requests follow a first frame that continues a session. See {@link SendQueue#prepareResend}. */
    synchronized void reattach(List<OwnerKey> held) {
        queue.prepareResend(held);
        phase = Phase.REATTACHING;
    }

    /** Records that the server has accepted the connection. */
    synchronized void accepted() {
        if (phase != Phase.DISCONNECTED) {
            phase = Phase.OPEN;
            pings.start();
        }
    }

    /** Records a refusal by the server. Before it has accepted the connection, it has applied none of its requests. */
    synchronized void refused() {
        if (phase == Phase.OPENING || phase == Phase.REATTACHING) {
            queue.connectionRefused();
        }
    }

    // ------------------------------------------------------------------------------------------ sending

    synchronized void ping() {
        if (stream != null) {
            stream.send(queue.ping());
        }
    }

    /** Sends what the queue has ready, on the loop. The caller must not be in the monitor. */
    void flush() {
        synchronized (this) {
            if (flushing || !takesRequests() || !queue.hasNext()) {
                return;
            }
            flushing = true;
        }
        connector.execute(flushTask);
    }

    private void sendFrames() {
        while (true) {
            Connector.Stream to;
            ByteBuffer frame;
            synchronized (this) {
                to = stream;
                if (to == null || !takesRequests() || !queue.hasNext()) {
                    flushing = false;
                    return;
                }
                if (queue.awaitsCallers()) {
                    break;
                }
                frame = queue.next(SendTime.now(time));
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

    // ------------------------------------------------------------------------------------------ the end

    /** Closes the connection, and reports that to the listener. Does nothing without a connection. Called on the loop. */
    void drop(Connector.Ending reason) {
        Connector.Stream dropped;
        synchronized (this) {
            dropped = stream;
            if (dropped == null) {
                return;
            }
            detach();
        }
        dropped.end();
        listener.ended(reason);
    }

    /**
     * Closes the stream, and returns whether there was one. The caller must {@link #detach} it. Called on the loop.
     *
     * @param endsSession whether a last frame tells the server to end the session
     */
    boolean closeStream(boolean endsSession) {
        Connector.Stream last;
        synchronized (this) {
            last = stream;
            if (last == null) {
                return false;
            }
            if (endsSession) {
                last.send(queue.endSessionFrame());
            }
        }
        last.end();
        return true;
    }

    /** Forgets the connection without closing it, and returns its stream; null = there was none. */
    synchronized Connector.@Nullable Stream detach() {
        Connector.Stream last = stream;
        stream = null;
        incoming = null;
        phase = Phase.DISCONNECTED;
        pings.stop();
        listener.detached();
        // If sending has failed with an exception, this is still set.
        flushing = false;
        return last;
    }

    // ------------------------------------------------------------------------------------------ receiving

    /** Receives the frames of one connection. Ignores them after a newer connection has replaced it. */
    private final class FrameReceiver implements Connector.Listener {
        @Override
        public void received(ByteReader bytes) {
            ServerFrame frame;
            SendTime before;
            try {
                synchronized (SessionConnection.this) {
                    if (incoming != this) {
                        return;
                    }
                    frame = ServerFrame.read(bytes, listener.sessionId());
                    before = queue.timeOf(frame.applied());
                    queue.forgetTimesBefore(frame.applied());
                }
            } catch (CorruptDataException invalid) {
                drop(new Connector.Ending(
                        false, "the server sent what the protocol does not allow: " + invalid.getMessage()));
                return;
            }
            pings.received();
            if (frame.responses().isEmpty()) {
                listener.pingAnswered();
            }
            for (Response response : ResponseDeliveryOrder.of(frame.responses())) {
                if (!isCurrent()) {
                    return;
                }
                listener.received(connector.screen(response), before);
            }
        }

        @Override
        public void ended(Connector.Ending ending) {
            synchronized (SessionConnection.this) {
                if (incoming != this) {
                    return;
                }
                detach();
            }
            listener.ended(ending);
        }

        @Override
        public void waiterEnded() {
            if (isCurrent()) {
                listener.waiterEnded();
            }
        }

        @Override
        public void requestsFailed(String message) {
            if (isCurrent()) {
                listener.requestsFailed(message);
            }
        }

        private boolean isCurrent() {
            synchronized (SessionConnection.this) {
                return incoming == this;
            }
        }
    }
}
