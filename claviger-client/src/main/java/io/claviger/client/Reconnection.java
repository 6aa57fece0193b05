package io.claviger.client;

import io.claviger.ClavigerException;
import io.claviger.RejectedException;
import io.claviger.ServerAddress;
import io.claviger.client.Connector.Ending;
import io.claviger.client.PendingRequest.Cause;
import io.claviger.engine.Rejection;
import io.claviger.spi.Refusals;
import io.claviger.spi.SendTime;
import io.claviger.spi.TimeSource;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Connects a session to its servers, one after the other. The pauses between the rounds grow. A round itself has no pauses, so
 * that a dead node does not delay the way to the new leader (L7).
 *
 * <p>The first session must open within the connect timeout. After that, the client reconnects for as long as it lives. A client that
 * connects on first use has no such timeout. If a server refuses this client, the attempts end as soon as there is no valid session left to
 * save. A full disk, full memory or the connection limit never ends them (L9).
 */
final class Reconnection {
    private static final long FIRST_DELAY_NANOS = 10_000_000L;
    private static final long MAX_DELAY_NANOS = 1_000_000_000L;
    private static final Ending NO_RESPONSE = new Ending(false, "no response yet");

    /** The session that needs a connection. Only {@link #hasStream} is called under the monitor of the reconnection. */
    interface Target {
        /** Connects to a server. Continues the current session, or opens a new one if there is none. */
        void connect(ServerAddress server);

        boolean hasStream();

        /** Returns whether the connection still waits for the server to accept it. */
        boolean isConnecting();

        /** Returns whether a session is open, and its validity has not ended. */
        boolean isAlive();

        /** Closes a connection that is of no use. The session continues. */
        void dropStream(Ending why);

        /** Fails the requests that have waited too long to be sent. */
        void failStale(long limitNanos, String trouble);

        /** Fails all current and all later requests. */
        void end(Cause cause, String message);
    }

    private final Target target;
    private final List<ServerAddress> servers;
    private final TimeSource time;
    private final Executor loop;
    private final long timeoutNanos;
    private final long attemptNanos;
    private final boolean lazy;
    private final CompletableFuture<Void> opened = new CompletableFuture<>();

    /** All fields below are guarded by this. */
    private SendTime begun;

    private TimeSource.@Nullable Timer timer;

    private int attempts;
    private int failures;
    private boolean stopped;

    /** Why the latest attempt failed. Never a refusal, because it may stand for a later attempt that got no response. */
    private Ending trouble = NO_RESPONSE;

    Reconnection(ClientSettings settings, TimeSource time, Executor loop, Target target) {
        this.target = target;
        this.servers = settings.servers();
        this.time = time;
        this.loop = loop;
        this.timeoutNanos = settings.connectTimeout().toNanos();
        this.attemptNanos = settings.attemptNanos();
        this.lazy = settings.lazy();
        this.begun = SendTime.now(time);
    }

    /** Opens the first session. If that fails, the future has the exception for the user. */
    CompletableFuture<Void> open() {
        if (lazy) {
            opened.complete(null);
        }
        loop.execute(this::attempt);
        return opened;
    }

    /** Returns the latest reason why no connection was possible, in one line. */
    synchronized String trouble() {
        return trouble.trouble();
    }

    /** Notes that a session was opened or continued. */
    void succeeded() {
        synchronized (this) {
            failures = 0;
            trouble = NO_RESPONSE;
            cancelTimer();
        }
        opened.complete(null);
    }

    /** Handles a connection that ended or was never established, and plans the next attempt. */
    void failed(Ending ending) {
        long delay;
        boolean first = !opened.isDone();
        synchronized (this) {
            trouble = new Ending(false, ending.message(), ending.reason(), ending.full());
            cancelTimer();
            failures++;
            delay = failures % servers.size() != 0 ? 0 : delayNanos(failures / servers.size() - 1);
        }
        if (ending.refused() && (first || !target.isAlive())) {
            giveUp(ending.toException());
        } else if (first && leftNanos() <= delay) {
            giveUp(ending.toTimeout());
        } else {
            target.failStale(timeoutNanos, ending.trouble());
            setTimer(this::attempt, delay);
        }
    }

    /** Opens another session at once, after the current one has ended. */
    void again() {
        setTimer(this::attempt, 0);
    }

    /** Handles the refusal of a new session. A server that is full is asked again, unless {@link #open} still waits. */
    void refused(Rejection reason) {
        String message = "the server refused to open a session: " + Refusals.describe(reason);
        boolean passes = reason == Rejection.NO_STORAGE
                || reason == Rejection.NO_MEMORY
                || reason == Rejection.TOO_MANY_SESSIONS;
        if (passes && opened.isDone()) {
            target.dropStream(Ending.ofFullServer(message));
        } else {
            giveUp(new RejectedException(message));
        }
    }

    synchronized void stop() {
        stopped = true;
        cancelTimer();
    }

    private void giveUp(ClavigerException failure) {
        target.end(Cause.REFUSED, String.valueOf(failure.getMessage()));
        opened.completeExceptionally(failure);
    }

    private void attempt() {
        ServerAddress server;
        long limit;
        int number;
        Ending silence;
        synchronized (this) {
            if (stopped || target.hasStream()) {
                return;
            }
            limit = opened.isDone() ? attemptNanos : Math.min(attemptNanos, Math.max(1, leftNanos()));
            server = servers.get(attempts % servers.size());
            // The last attempt may be too short for a response. The message of the attempt before it is more helpful.
            boolean cutShort = limit < attemptNanos && attempts >= servers.size();
            silence = cutShort ? trouble : new Ending(false, server + " does not answer");
            trouble = opened.isDone() ? trouble : silence;
            number = ++attempts;
        }
        target.connect(server);
        synchronized (this) {
            // The first call also loads classes, which takes a while on a busy machine.
            begun = attempts == 1 ? SendTime.now(time) : begun;
        }
        setTimer(() -> overdue(number, silence, limit), limit);
    }

    /**
     * Gives up a connection that no server has accepted in time. A busy server gets more time for its response, but not while a session is
     * alive: then a new connection may still save the session.
     */
    private void overdue(int number, Ending silence, long waitedNanos) {
        synchronized (this) {
            if (number != attempts || !target.hasStream()) {
                // The connection ended just before this, and the timer for the next attempt must stay.
                return;
            }
        }
        if (target.isConnecting() || target.isAlive()) {
            target.dropStream(silence);
        } else {
            setTimer(() -> target.dropStream(silence), waitedNanos * (ClientSettings.FIRST_RESPONSE_FACTOR - 1));
        }
    }

    /** Returns how much time is left to open the first session. Each server is tried at least once. */
    private synchronized long leftNanos() {
        return attempts < servers.size() ? timeoutNanos : timeoutNanos - begun.elapsedNanos(time);
    }

    private void setTimer(Runnable task, long delayNanos) {
        synchronized (this) {
            cancelTimer();
            if (stopped) {
                return;
            }
            if (delayNanos != 0) {
                timer = time.schedule(() -> loop.execute(task), delayNanos);
                return;
            }
        }
        loop.execute(task);
    }

    private void cancelTimer() {
        if (timer != null) {
            timer.cancel();
            timer = null;
        }
    }

    /**
     * Returns the pause before the next round. It doubles with each round. Half of it is random, so that the clients of a server do not
     * all return at once. The clock is the seed, so a test in virtual time can be repeated.
     */
    private long delayNanos(int round) {
        long full = Math.min(MAX_DELAY_NANOS, FIRST_DELAY_NANOS << Math.min(round, 10));
        return full / 2 + new SplittableRandom(time.nanoTime()).nextLong(full / 2);
    }
}
