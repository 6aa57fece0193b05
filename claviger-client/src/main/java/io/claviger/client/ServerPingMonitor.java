package io.claviger.client;

import io.claviger.spi.TimeSource;
import io.claviger.wire.BoundSessionTimeouts;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Pings the server to distinguish a frozen server from a slow one. A running server responds to a ping at once, even
 * while its disk is slow, and writes nothing for it.
 *
 * <p>A client with several servers pings while it waits for a response, a grant or a change. If a ping times out,
 * another server may lead (L7). An idle holder sends no pings, because its next heartbeat starts them in time. A
 * session that is bound to its connection cannot move, so its holder stays as long as it may rely on its grants (S18).
 *
 * <p>Time is counted in ticks of a timer, so that a pause of this process does not count as silence of the server. Thread-safe.
 */
final class ServerPingMonitor {
    static final long TICK_NANOS = 250_000_000L;

    /** After how many silent ticks a ping is sent: while a response is missing, while a request is in a queue, and otherwise. */
    private static final int RESPONSE_TICKS = 1;

    private static final int WAITER_TICKS = 3;
    private static final long HOLDER_TICKS = BoundSessionTimeouts.PROBE_INTERVAL.toNanos() / TICK_NANOS - 1;

    private static final long BOUND_TIMEOUT_TICKS = BoundSessionTimeouts.SILENCE_LIMIT.toNanos() / TICK_NANOS - 1;

    /** The timeout for a ping: 1 s. After such a silence, the followers elect another leader. */
    private static final int TIMEOUT_TICKS = 4;

    /** If a new connection is silent at once too, the network is slow. Then the timeout doubles, up to 16 s. */
    private static final int MAX_TIMEOUT_TICKS = 64;

    /** The session. Called on the loop, outside the monitor of the pings. */
    interface MonitoredSession {
        /** Returns whether a request or a heartbeat is pending. */
        boolean awaitsResponse();

        /** Returns whether a watch waits for the server. */
        default boolean awaitsChange() {
            return false;
        }

        void ping();

        /** Called when the server has been silent for too long. */
        void silent();
    }

    private final boolean bound;
    private final boolean multipleServers;
    private final TimeSource time;
    private final Executor loop;
    private final SessionListener claims;
    private final MonitoredSession session;

    /** All fields below are guarded by this. */
    private TimeSource.@Nullable Timer timer;

    private boolean running;
    private boolean frameReceived;
    private int connections;
    private long startNanos;
    private int silentTicks;

    /** The silent tick at which the pending ping was sent; 0 = there is none. */
    private int pingTick;

    private int timeoutTicks = TIMEOUT_TICKS;

    ServerPingMonitor(
            ClientSettings settings, TimeSource time, Executor loop, SessionListener claims, MonitoredSession session) {
        this.bound = settings.sessionTtl().isZero();
        this.multipleServers = settings.servers().size() > 1;
        this.time = time;
        this.loop = loop;
        this.claims = claims;
        this.session = session;
    }

    /**
     * Returns whether this client sends pings. Then each connection begins with one, which shows whether its server
     * runs.
     */
    boolean isEnabled() {
        return bound || multipleServers;
    }

    /** Starts to watch a connection that the server has accepted. */
    synchronized void start() {
        running = isEnabled();
        connections++;
        startNanos = time.nanoTime();
        sent();
    }

    synchronized void stop() {
        running = false;
        if (timer != null) {
            timer.cancel();
            timer = null;
        }
    }

    /** Records that a frame with requests is sent. */
    synchronized void sent() {
        if (running && timer == null) {
            frameReceived = false;
            silentTicks = 0;
            pingTick = 0;
            schedule();
        }
    }

    /** Records a frame from the server. */
    synchronized void received() {
        frameReceived = true;
    }

    /** Returns whether a ping has been pending for so long that a holder would give up. */
    synchronized boolean isSilent() {
        return running && !frameReceived && pingTick != 0 && silentTicks >= BOUND_TIMEOUT_TICKS;
    }

    private void schedule() {
        int connection = connections;
        timer = time.schedule(() -> loop.execute(() -> tick(connection)), TICK_NANOS);
    }

    private void tick(int connection) {
        boolean staysForGrants = bound && claims.holds();
        long pingAfter = session.awaitsResponse()
                ? RESPONSE_TICKS
                : claims.awaitsGrant() || session.awaitsChange() ? WAITER_TICKS : staysForGrants ? HOLDER_TICKS : 0;
        Runnable action;
        synchronized (this) {
            if (!running || connection != connections) {
                return;
            }
            if (pingAfter == 0) {
                timer = null;
                return;
            }
            schedule();
            silentTicks = frameReceived ? 0 : silentTicks + 1;
            pingTick = frameReceived ? 0 : pingTick;
            frameReceived = false;
            if (pingTick == 0 && silentTicks < pingAfter) {
                return;
            }
            if (pingTick == 0) {
                pingTick = silentTicks;
                action = session::ping;
            } else if (staysForGrants ? silentTicks >= BOUND_TIMEOUT_TICKS : multipleServers && isOverdue()) {
                action = session::silent;
            } else {
                return;
            }
        }
        action.run();
    }

    /** Returns whether the ping has timed out. Then sets the timeout for the next connection. */
    private boolean isOverdue() {
        boolean newConnection = time.nanoTime() - startNanos <= 2L * timeoutTicks * TICK_NANOS;
        if (silentTicks - pingTick < (newConnection ? timeoutTicks : TIMEOUT_TICKS)) {
            return false;
        }
        timeoutTicks = newConnection ? Math.min(2 * timeoutTicks, MAX_TIMEOUT_TICKS) : TIMEOUT_TICKS;
        return true;
    }
}
