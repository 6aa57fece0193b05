package io.claviger.client;

import io.claviger.internal.BoundSessions;
import io.claviger.spi.TimeSource;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Tells a frozen server from a slow one. A running server answers a ping at once, even while its disk is slow, and writes nothing for it.
 *
 * <p>A client with several servers pings while it waits for a response, a grant or a change. If a ping stays unanswered, another server may lead
 * (L7). An idle holder sends no pings, because its next heartbeat starts them in time. A session that is bound to its connection cannot
 * move, so its holder stays as long as it may rely on its grants (S18). Older servers answer no pings, and never count as silent here.
 *
 * <p>Time is counted in ticks of a timer, so that a pause of this process does not count as silence of the server. Thread-safe.
 */
final class Pings {
    static final long TICK_NANOS = 250_000_000L;

    /** After how many silent ticks a ping is sent: while a response is missing, while a request is in a queue, and otherwise. */
    private static final int RESPONSE_TICKS = 1;

    private static final int WAITER_TICKS = 3;
    private static final long HOLDER_TICKS = BoundSessions.PROBE_INTERVAL.toNanos() / TICK_NANOS - 1;

    private static final long BOUND_LIMIT_TICKS = BoundSessions.SILENCE_LIMIT.toNanos() / TICK_NANOS - 1;

    /** How long a ping may stay unanswered: 1 s. After such a silence, the followers elect another leader. */
    private static final int LIMIT_TICKS = 4;

    /** If a new connection is silent at once too, the network is slow. Then the limit doubles, up to 16 s. */
    private static final int MAX_LIMIT_TICKS = 64;

    /** The session. Called on the loop, outside the monitor of the pings. */
    interface Target {
        /** Returns whether a request or a heartbeat is unanswered. */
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
    private final boolean several;
    private final TimeSource time;
    private final Executor loop;
    private final SessionListener claims;
    private final Target target;

    /** All fields below are guarded by this. */
    private TimeSource.@Nullable Timer timer;

    private boolean running;
    private boolean serverAnswers;
    private boolean heard;
    private int connections;
    private long startNanos;
    private int silentTicks;

    /** The silent tick at which the unanswered ping was sent; 0 = there is none. */
    private int pingTick;

    private int limitTicks = LIMIT_TICKS;

    Pings(ClientSettings settings, TimeSource time, Executor loop, SessionListener claims, Target target) {
        this.bound = settings.sessionTtl().isZero();
        this.several = settings.servers().size() > 1;
        this.time = time;
        this.loop = loop;
        this.claims = claims;
        this.target = target;
    }

    /** Returns whether this client sends pings. Then each connection begins with one, which shows whether its server answers them. */
    boolean areUsed() {
        return bound || several;
    }

    /** Starts to watch a connection that the server has accepted. */
    synchronized void start() {
        running = areUsed();
        connections++;
        startNanos = time.nanoTime();
        sent();
    }

    synchronized void stop() {
        running = false;
        serverAnswers = false;
        if (timer != null) {
            timer.cancel();
            timer = null;
        }
    }

    /** Notes that a frame with requests is sent. */
    synchronized void sent() {
        if (running && timer == null) {
            heard = false;
            silentTicks = 0;
            pingTick = 0;
            schedule();
        }
    }

    /** Notes a frame of the server. */
    synchronized void received(boolean answersPing) {
        heard = true;
        serverAnswers |= answersPing;
    }

    /** Returns whether a ping has been unanswered for so long that a holder would give up. */
    synchronized boolean isSilent() {
        return running && !heard && pingTick != 0 && silentTicks >= BOUND_LIMIT_TICKS;
    }

    private void schedule() {
        int connection = connections;
        timer = time.schedule(() -> loop.execute(() -> tick(connection)), TICK_NANOS);
    }

    private void tick(int connection) {
        boolean staysForGrants = bound && claims.holds();
        long pingAfter = target.awaitsResponse()
                ? RESPONSE_TICKS
                : claims.awaitsGrant() || target.awaitsChange() ? WAITER_TICKS : staysForGrants ? HOLDER_TICKS : 0;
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
            silentTicks = heard ? 0 : silentTicks + 1;
            pingTick = heard ? 0 : pingTick;
            heard = false;
            if (!serverAnswers || (pingTick == 0 && silentTicks < pingAfter)) {
                return;
            }
            if (pingTick == 0) {
                pingTick = silentTicks;
                action = target::ping;
            } else if (staysForGrants ? silentTicks >= BOUND_LIMIT_TICKS : several && isOverdue()) {
                action = target::silent;
            } else {
                return;
            }
        }
        action.run();
    }

    /** Returns whether the ping has been unanswered for too long. Then sets the limit for the next connection. */
    private boolean isOverdue() {
        boolean young = time.nanoTime() - startNanos <= 2L * limitTicks * TICK_NANOS;
        if (silentTicks - pingTick < (young ? limitTicks : LIMIT_TICKS)) {
            return false;
        }
        limitTicks = young ? Math.min(2 * limitTicks, MAX_LIMIT_TICKS) : LIMIT_TICKS;
        return true;
    }
}
