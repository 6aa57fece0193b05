package io.claviger.client;

import io.claviger.ClavigerException;
import io.claviger.RejectedException;
import io.claviger.ServerAddress;
import io.claviger.backend.EngineErrorTranslator;
import io.claviger.backend.UserCallbacks;
import io.claviger.client.Connector.Ending;
import io.claviger.client.PendingRequest.FailureCause;
import io.claviger.engine.Event;
import io.claviger.engine.Rejection;
import io.claviger.spi.SendTime;
import io.claviger.spi.TimeSource;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Connects a session to its servers, one after the other. The backoff between the rounds grows. There is no backoff
 * within a round, so that a dead node does not delay the way to the new leader (L7).
 *
 * <p>A frozen server still accepts connections, and a running one may be slow: its disk, or the delay after a wrong
 * password. The response to a ping distinguishes them. Each timeout that a server exceeds grows, so that a slow server
 * is reached in any case.
 *
 * <p>The first session must open within the connect timeout. After that, the client reconnects for as long as it lives. A client that
 * connects on first use has no such timeout. If a server refuses this client, the attempts end as soon as there is no valid session left to
 * save, and the password file has no other password. A full disk, full memory or the connection limit never ends them (L9). Another protocol or a failure of TLS ends only the wait for
 * the first session, and only if it occurs with all servers.
 */
final class ReconnectScheduler {
    private static final long INITIAL_BACKOFF_NANOS = 10_000_000L;
    private static final long MAX_BACKOFF_NANOS = 1_000_000_000L;

    /** For this long after the end of a connection, a cluster may be electing its leader: 3 s. */
    private static final long ELECTION_NANOS = 3_000_000_000L;

    /** Meanwhile the backoff grows only for this many rounds: to 80 ms if a caller waits, and to 320 ms otherwise. */
    private static final int AWAITED_ROUNDS = 3;

    private static final int IDLE_ROUNDS = 5;

    /** How long one of several servers may take to accept the client if it is known to run: 5 s. */
    private static final long SLOW_NANOS = 5_000_000_000L;

    /** These timeouts double each time that a server exceeds them, but only this often. */
    private static final int MAX_DOUBLINGS = 3;

    private static final Ending NO_RESPONSE = new Ending(false, "no response yet");

    /** The session that needs a connection. Only {@link #hasStream} and {@link #describe} are called under the monitor of the reconnection. */
    interface ReconnectableSession {
        /** Connects to a server. Continues the current session, or opens a new one if there is none. */
        void connect(ServerAddress server);

        /** Returns the name of a server in messages. */
        default String describe(ServerAddress server) {
            return server.toString();
        }

        boolean hasStream();

        /** Returns whether the connection still waits for the server to accept it. */
        boolean isConnecting();

        /** Returns whether a session is open, and its validity has not ended. */
        boolean isAlive();

        /** Returns whether a caller waits for a response or a grant. */
        boolean isAwaited();

        /** Closes a connection that is of no use. The session continues. */
        void dropStream(Ending reason);

        /** Fails the requests that have waited too long to be sent. */
        void failStale(Ending lastError);

        /** Fails all current and all later requests. */
        void end(FailureCause cause, String message);
    }

    private final ReconnectableSession session;
    private final TimeSource time;
    private final Executor loop;
    private final Executor callbacks;
    private final ReloadablePassword credential;
    private final long timeoutNanos;
    private final long attemptNanos;
    private final boolean lazy;
    private final CompletableFuture<Void> opened = new CompletableFuture<>();

    /** All fields below are guarded by this. */
    private final ServerSelector servers;

    private final ConnectErrorTracker errors;
    private @Nullable ServerAddress tried;
    private String triedPassword = "";
    private SendTime startTime;

    private TimeSource.@Nullable Timer timer;

    private int attempts;
    private int failures;
    private boolean stopped;

    /** Whether a server has accepted the latest attempt, and when the last such connection ended. */
    private boolean accepted;

    private @Nullable SendTime lost;

    /** The number of the latest attempt whose server has responded to a ping; 0 = none. */
    private int pingedAttempt;

    /** Why the latest attempt failed. Never a refusal, because it may stand for a later attempt that got no response. */
    private Ending lastError = NO_RESPONSE;

    ReconnectScheduler(ClientSettings settings, TimeSource time, Executor loop, ReconnectableSession session) {
        this.session = session;
        this.servers = new ServerSelector(settings.servers(), time);
        this.errors = new ConnectErrorTracker(settings.servers());
        this.time = time;
        this.loop = loop;
        this.callbacks = settings.executor();
        this.credential = settings.credential();
        this.timeoutNanos = settings.connectTimeout().toNanos();
        this.attemptNanos = settings.attemptNanos();
        this.lazy = settings.lazy();
        this.startTime = SendTime.now(time);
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
    synchronized String lastError() {
        return lastError.trouble();
    }

    /** Records that a session was opened or continued. */
    void succeeded() {
        synchronized (this) {
            failures = 0;
            errors.clear();
            accepted = true;
            servers.accepted();
            lastError = NO_RESPONSE;
            cancelTimer();
        }
        credential.accepted();
        opened.complete(null);
    }

    /** Records that the server has responded to a ping. */
    synchronized void onPingResponse() {
        pingedAttempt = attempts;
    }

    /** Records that the connection is about to be closed, because its server does not respond. */
    synchronized void serverIsSilent() {
        servers.silent();
    }

    /** Handles a connection that ended or was never established, and schedules the next attempt. */
    void failed(Ending ending) {
        long delay;
        Ending combined;
        String sent;
        boolean first = !opened.isDone();
        boolean awaited = session.isAwaited();
        synchronized (this) {
            sent = triedPassword;
            lost = accepted ? SendTime.now(time) : lost;
            combined = tried == null ? ending : errors.add(tried, ending);
            lastError = combined.retryable();
            cancelTimer();
            failures++;
            delay = failures % servers.size() != 0 ? 0 : backoffNanos(round(awaited));
        }
        if (combined.refused()
                && (first || (!combined.unverifiedPeer() && !session.isAlive() && !credential.mayHaveAnother()))) {
            giveUp(ending.toException());
        } else if (first && leftNanos() <= delay) {
            giveUp(combined.toTimeout());
        } else {
            if (ending.refused()) {
                // A slow disk must not stop the loop, which sends the heartbeats of all clients.
                UserCallbacks.run(callbacks, () -> credential.refused(sent, ending.message()));
            }
            session.failStale(combined);
            setTimer(this::attempt, delay);
        }
    }

    /** Opens another session at once, after the current one has ended. */
    void reopenSession() {
        setTimer(this::attempt, 0);
    }

    /**
     * Handles the refusal of a new session. The request to a full server is retried, unless {@link #open} still waits.
     */
    void refused(Event.Rejected refusal) {
        Rejection reason = refusal.reason();
        String message = "the server refused to open a session: " + EngineErrorTranslator.describe(refusal);
        // The previous session of this client may still count for the limit of its identity.
        boolean isTransient = refusal.isAtLimit()
                || reason == Rejection.NO_STORAGE
                || reason == Rejection.NO_MEMORY
                || reason == Rejection.TOO_MANY_SESSIONS;
        if (isTransient && opened.isDone()) {
            session.dropStream(Ending.ofFullServer(message));
        } else {
            giveUp(new RejectedException(message));
        }
    }

    synchronized void stop() {
        stopped = true;
        cancelTimer();
    }

    private void giveUp(ClavigerException failure) {
        session.end(FailureCause.REFUSED, String.valueOf(failure.getMessage()));
        opened.completeExceptionally(failure);
    }

    private void attempt() {
        ServerAddress server;
        long limitNanos;
        int number;
        Ending silence;
        synchronized (this) {
            if (stopped || session.hasStream()) {
                return;
            }
            limitNanos = opened.isDone() ? attemptNanos : Math.min(attemptNanos, Math.max(1, leftNanos()));
            server = servers.next();
            tried = server;
            triedPassword = credential.password();
            accepted = false;
            // The last attempt may be too short for a response. The message of the attempt before it is more helpful.
            boolean cutShort = limitNanos < attemptNanos && attempts >= servers.size();
            silence = cutShort ? errors.last(server).orElse(lastError) : Ending.ofSilence(session.describe(server));
            lastError = opened.isDone() ? lastError : silence;
            number = ++attempts;
        }
        session.connect(server);
        synchronized (this) {
            // The first call also loads classes, which takes a while on a busy machine.
            startTime = attempts == 1 ? SendTime.now(time) : startTime;
        }
        long firstCheckNanos = Math.min(limitNanos, responseNanos(limitNanos));
        setTimer(() -> overdue(number, silence, limitNanos, firstCheckNanos), firstCheckNanos);
    }

    /** Gives up a connection that no server has accepted in time. */
    private void overdue(int number, Ending silence, long connectNanos, long waitedNanos) {
        synchronized (this) {
            if (number != attempts || accepted || !session.hasStream()) {
                // The attempt ended just before this, and the timer for the next attempt must stay.
                return;
            }
        }
        long limitNanos = session.isConnecting() ? connectNanos : responseNanos(connectNanos);
        if (waitedNanos < limitNanos) {
            setTimer(() -> overdue(number, silence, connectNanos, limitNanos), limitNanos - waitedNanos);
        } else {
            serverIsSilent();
            session.dropStream(silence);
        }
    }

    /** Returns how long the current server may take to accept the client, if its port has accepted the connection. */
    private long responseNanos(long connectNanos) {
        boolean alive = session.isAlive();
        long firstResponseNanos = connectNanos * ClientSettings.FIRST_RESPONSE_FACTOR;
        synchronized (this) {
            int doublings = Math.min(servers.silences(), MAX_DOUBLINGS);
            if (servers.size() == 1) {
                // While a session is alive, a new connection may still save it.
                return alive ? connectNanos << doublings : firstResponseNanos;
            }
            if (pingedAttempt == attempts) {
                return opened.isDone() ? SLOW_NANOS << doublings : firstResponseNanos;
            }
            // The first session has little time for its rounds, so a slow network must show at the second server.
            int silences = opened.isDone() ? doublings : Math.min(servers.allSilences(), MAX_DOUBLINGS);
            return ClientSettings.PING_TIMEOUT_NANOS << silences;
        }
    }

    /** Returns how much time is left to open the first session. Each server is tried at least once. */
    private synchronized long leftNanos() {
        return attempts < servers.size() ? timeoutNanos : timeoutNanos - startTime.elapsedNanos(time);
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

    /** Returns the round whose backoff is due. */
    private int round(boolean awaited) {
        int round = failures / servers.size() - 1;
        boolean electing = servers.size() > 1 && lost != null && lost.elapsedNanos(time) < ELECTION_NANOS;
        return electing ? Math.min(round, awaited ? AWAITED_ROUNDS : IDLE_ROUNDS) : round;
    }

    /**
     * Returns the backoff before the next round. It doubles with each round. Half of it is random, so that the clients
     * of a server do not all return at once. The clock is the seed, so a test in virtual time can be repeated.
     */
    private long backoffNanos(int round) {
        long full = Math.min(MAX_BACKOFF_NANOS, INITIAL_BACKOFF_NANOS << Math.min(round, 10));
        return full / 2 + new SplittableRandom(time.nanoTime()).nextLong(full / 2);
    }
}
