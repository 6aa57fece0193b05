package io.claviger.client;

import io.claviger.RejectedException;
import io.claviger.ServerAddress;
import io.claviger.UnavailableException;
import io.claviger.backend.EngineErrorTranslator;
import io.claviger.client.AdminConnection.EndedException;
import io.claviger.client.Connector.Ending;
import io.claviger.engine.Event;
import io.claviger.local.SystemTime;
import io.claviger.wire.Request;
import io.claviger.wire.Response;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongFunction;

/**
 * Keeps an administrator connected to one of its servers. It leaves a frozen server for the next one (L7). Each limit that a server
 * exceeds grows, so that a slow server is reached in any case (L10). Only queries are repeated. Thread-safe.
 *
 * <p>The methods block. They throw {@link UnavailableException} if no server could be reached, and {@link RejectedException} if a server
 * refuses this client.
 */
final class AdminServers {
    /** The pause after the first round in which no server answered. It doubles with each round, up to the last pause. */
    private static final long FIRST_PAUSE_MILLIS = 10;

    private static final long LAST_PAUSE_MILLIS = 1_000;

    /** How often the limit for a ping doubles, and a query is repeated. */
    private static final int MAX_REPEATS = 4;

    /** A connection that lasts this long shows that the network is not slow: 1 min. */
    private static final long PROVEN_NANOS = 60_000_000_000L;

    private final ClientSettings settings;
    private final Connector connector;
    private final boolean several;
    private final Set<AdminConnection> longChanges = ConcurrentHashMap.newKeySet();

    /** All fields below are guarded by this. */
    private final ServerChoice servers;

    private AdminConnection connection;
    private long connectedNanos;
    private boolean lossIsNoted;
    private boolean serversAnswerPings;
    private int doublings;

    /** Connects to the first server that answers. */
    AdminServers(ClientSettings settings, Connector connector) {
        this.settings = settings;
        this.connector = connector;
        this.several = settings.servers().size() > 1;
        this.servers = new ServerChoice(settings.servers(), SystemTime.INSTANCE);
        this.connection = connect();
    }

    synchronized ServerAddress current() {
        return connection.server();
    }

    /** Sends a request that changes nothing, and returns its response. */
    Response query(LongFunction<Request> form, long limitNanos) {
        long end = System.nanoTime() + limitNanos;
        for (int repeats = 0; ; repeats++) {
            try {
                AdminConnection open = connection();
                long left = repeats == 0 ? limitNanos : Math.max(ClientSettings.PING_NANOS, end - System.nanoTime());
                return unlessDenied(open.ask(form, left, pingNanos()));
            } catch (EndedException failed) {
                if (!mayRepeat(failed, repeats) || System.nanoTime() - end >= 0) {
                    throw failed.toUser();
                }
            }
        }
    }

    /**
     * Sends a request that changes something, to a server that has just shown that it runs. Only that server knows the outcome, so the
     * caller waits for it even if it falls silent.
     *
     * @throws EndedException if no response came. The change may have happened
     */
    Response change(LongFunction<Request> form, long limitNanos) throws EndedException {
        return unlessDenied(running().ask(form, limitNanos, AdminConnection.NO_PING_LIMIT));
    }

    /**
     * Sends a change like the other method, but on a connection of its own, because a server answers the requests of a connection in
     * their order. See {@link AdminConnection#askWhile}.
     */
    Response longChange(LongFunction<Request> form, long limitNanos, BooleanSupplier isUnderWay) throws EndedException {
        AdminConnection own;
        try {
            long timeout = settings.connectTimeout().toNanos();
            own = AdminConnection.open(connector, running().server(), settings, timeout, AdminConnection.NO_PING_LIMIT);
        } catch (EndedException nothingSent) {
            throw nothingSent.toUser();
        }
        longChanges.add(own);
        try {
            return unlessDenied(own.askWhile(form, limitNanos, isUnderWay));
        } finally {
            longChanges.remove(own);
            own.close();
        }
    }

    private static Response unlessDenied(Response response) {
        if (response instanceof Response.Denied denied) {
            throw EngineErrorTranslator.notAllowed(denied.denial());
        }
        if (response instanceof Response.Told told
                && told.event() instanceof Event.Rejected rejected
                && !rejected.denial().isEmpty()) {
            throw EngineErrorTranslator.denied(rejected);
        }
        return response;
    }

    private AdminConnection running() {
        for (int repeats = 0; ; repeats++) {
            try {
                AdminConnection open = connection();
                open.requireRunning(pingNanos());
                return open;
            } catch (EndedException failed) {
                if (!mayRepeat(failed, repeats)) {
                    throw failed.toUser();
                }
            }
        }
    }

    private boolean mayRepeat(EndedException failed, int repeats) {
        return several
                && repeats < MAX_REPEATS
                && !failed.ending().refused()
                && !Thread.currentThread().isInterrupted();
    }

    private synchronized long pingNanos() {
        return ClientSettings.PING_NANOS << doublings;
    }

    /** Returns the connection. Opens another one if it was lost. */
    private synchronized AdminConnection connection() throws EndedException {
        if (connection.isOpen()) {
            return connection;
        }
        if (several) {
            noteLoss();
            connection = connect();
        } else {
            long timeout = settings.connectTimeout().toNanos();
            connection = AdminConnection.open(
                    connector, connection.server(), settings, timeout, AdminConnection.NO_PING_LIMIT);
        }
        return connection;
    }

    private void noteLoss() {
        if (lossIsNoted) {
            return;
        }
        lossIsNoted = true;
        serversAnswerPings |= connection.answersPings();
        boolean young = System.nanoTime() - connectedNanos < PROVEN_NANOS;
        doublings = young ? doublings : 0;
        if (connection.wasSilent()) {
            servers.silent();
            doublings = Math.min(doublings + 1, MAX_REPEATS);
        }
    }

    /** Tries the servers one after the other, in rounds, until a server answers or refuses, or the connect timeout has passed. */
    private AdminConnection connect() {
        long begun = System.nanoTime();
        long timeout = settings.connectTimeout().toNanos();
        long attempt = Math.min(timeout, settings.attemptNanos());
        long pause = FIRST_PAUSE_MILLIS;
        LastErrors errors = new LastErrors(settings.servers());
        Ending last = new Ending(false, "no server is named");
        List<Response.Node> nodes = List.of();
        while (true) {
            for (int i = 0; i < servers.size(); i++) {
                ServerAddress server = servers.next();
                try {
                    AdminConnection opened =
                            AdminConnection.open(connector, server, settings, attempt, firstPingNanos());
                    servers.accepted();
                    connectedNanos = System.nanoTime();
                    lossIsNoted = false;
                    return opened;
                } catch (EndedException failed) {
                    last = errors.add(server, failed.ending());
                    if (last.refused()) {
                        throw failed.toUser();
                    }
                    if (failed.isSilence()) {
                        servers.silent();
                    }
                    nodes = failed.nodes().isEmpty() ? nodes : failed.nodes();
                }
            }
            if (System.nanoTime() - begun + TimeUnit.MILLISECONDS.toNanos(pause) >= timeout) {
                throw NodesSeen.attach(last.toTimeout(), nodes);
            }
            pause(pause);
            pause = Math.min(LAST_PAUSE_MILLIS, 2 * pause);
        }
    }

    /** Returns how long the chosen server may be silent on a new connection. */
    private long firstPingNanos() {
        if (serversAnswerPings) {
            return ClientSettings.PING_NANOS << Math.min(Math.max(doublings, servers.silences()), MAX_REPEATS);
        }
        // The servers may be too old to answer pings, so only one is left early.
        return several && !servers.wasAnySilent() ? ClientSettings.PING_NANOS : AdminConnection.NO_PING_LIMIT;
    }

    private static void pause(long millis) {
        try {
            TimeUnit.MILLISECONDS.sleep(millis);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            throw new UnavailableException("interrupted while connecting");
        }
    }

    synchronized void close() {
        longChanges.forEach(AdminConnection::close);
        connection.close();
    }
}
