package io.claviger.client;

import io.claviger.ClavigerException;
import io.claviger.RejectedException;
import io.claviger.ServerAddress;
import io.claviger.UnavailableException;
import io.claviger.client.Connector.Ending;
import io.claviger.engine.ByteReader;
import io.claviger.engine.ByteWriter;
import io.claviger.wire.ClientFrame;
import io.claviger.wire.Request;
import io.claviger.wire.Response;
import io.claviger.wire.ServerFrame;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/** An administrator's connection to a server. It sends requests and receives their responses without a session. Thread-safe. */
final class AdminConnection implements Connector.Listener {
    /** The pause after the first round in which no server answered. It doubles with each round, up to the last pause. */
    private static final long FIRST_PAUSE_MILLIS = 10;

    private static final long LAST_PAUSE_MILLIS = 1_000;

    private final Connector connector;
    private final ServerAddress server;
    private final CompletableFuture<Response> accepted;

    /** The fields below change on the loop only. */
    private final Map<Long, CompletableFuture<Response>> pending = new HashMap<>();

    private volatile Connector.@Nullable Stream stream;
    private long frames;
    private List<Response.Node> nodes = List.of();
    private volatile @Nullable Ending ending;

    /** Whether this client has closed the connection, or is about to. */
    private volatile boolean closed;

    private AdminConnection(Connector connector, ServerAddress server) {
        this.connector = connector;
        this.server = server;
        this.accepted = new AnswerFuture<>(connector);
    }

    /** Thrown if the server closed the connection or cannot be reached. */
    static final class EndedException extends Exception {
        private static final long serialVersionUID = 1L;
        private final transient Ending ending;

        /** The nodes of the cluster, if the server has closed the connection for lack of a leader. */
        private final transient List<Response.Node> nodes;

        EndedException(Ending ending) {
            this(ending, List.of());
        }

        EndedException(Ending ending, List<Response.Node> nodes) {
            super(ending.message(), null, false, false);
            this.ending = ending;
            this.nodes = nodes;
        }

        ClavigerException toUser() {
            return NodesSeen.attach(ending.toException(), nodes);
        }
    }

    /**
     * Tries the servers one after the other, in rounds, until a server answers or refuses, or the connect timeout has passed.
     *
     * @throws UnavailableException if no server could be reached
     * @throws RejectedException if a server refuses this client
     */
    static AdminConnection connect(ClientSettings settings, Connector connector) {
        long begun = System.nanoTime();
        long timeout = settings.connectTimeout().toNanos();
        long attempt = settings.attemptNanos();
        long pause = FIRST_PAUSE_MILLIS;
        LastErrors errors = new LastErrors(settings.servers());
        Ending last = new Ending(false, "no server is named");
        List<Response.Node> nodes = List.of();
        while (true) {
            for (ServerAddress server : settings.servers()) {
                try {
                    return open(connector, server, settings, Math.min(timeout, attempt));
                } catch (EndedException failed) {
                    if (failed.ending.refused()) {
                        throw failed.toUser();
                    }
                    last = errors.add(server, failed.ending);
                    nodes = failed.nodes.isEmpty() ? nodes : failed.nodes;
                }
            }
            if (System.nanoTime() - begun + TimeUnit.MILLISECONDS.toNanos(pause) >= timeout) {
                throw NodesSeen.attach(last.toTimeout(), nodes);
            }
            pause(pause);
            pause = Math.min(LAST_PAUSE_MILLIS, 2 * pause);
        }
    }

    /**
     * Connects to a server.
     *
     * @param limitNanos the timeout until the port accepts the connection; the first response may take longer
     */
    static AdminConnection open(Connector connector, ServerAddress server, ClientSettings settings, long limitNanos)
            throws EndedException {
        AdminConnection connection = new AdminConnection(connector, server);
        connector.execute(() -> {
            connection.stream = connector.open(server, connection);
            connection.send(
                    new Request.Administer(settings.password(), settings.label().get()));
        });
        try {
            try {
                await(connection.accepted, limitNanos);
            } catch (TimeoutException slow) {
                Connector.Stream opened = connection.stream;
                if (opened == null || opened.isConnecting()) {
                    throw slow;
                }
                await(connection.accepted, limitNanos * (ClientSettings.FIRST_RESPONSE_FACTOR - 1));
            }
            return connection;
        } catch (EndedException failed) {
            connection.close();
            throw failed;
        } catch (TimeoutException silent) {
            connection.close();
            throw new EndedException(new Ending(false, server + " does not answer"));
        }
    }

    ServerAddress server() {
        return server;
    }

    Connector connector() {
        return connector;
    }

    boolean isOpen() {
        return ending == null && !closed;
    }

    /**
     * Sends a request and waits for its response.
     *
     * @param form makes the request for its number
     */
    Response ask(LongFunction<Request> form, long limitNanos) throws EndedException {
        StackReserve.check();
        CompletableFuture<Response> answer = new AnswerFuture<>(connector);
        connector.execute(() -> {
            Ending over = ending;
            if (over != null) {
                answer.completeExceptionally(new EndedException(over));
                return;
            }
            // Frames are numbered from 1, and each has one request.
            long number = frames + 1;
            pending.put(number, answer);
            send(form.apply(number));
        });
        try {
            return await(answer, limitNanos);
        } catch (TimeoutException silent) {
            // The next request uses another connection.
            close();
            throw new EndedException(new Ending(false, server + " does not answer"));
        }
    }

    private static Response await(CompletableFuture<Response> answer, long limitNanos)
            throws EndedException, TimeoutException {
        try {
            return answer.get(limitNanos, TimeUnit.NANOSECONDS);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            throw new EndedException(new Ending(false, "interrupted while waiting for the server"));
        } catch (ExecutionException failed) {
            if (failed.getCause() instanceof EndedException ended) {
                throw ended;
            }
            throw new IllegalStateException(failed);
        }
    }

    private void send(Request request) {
        ByteWriter out = new ByteWriter();
        int begin = ClientFrame.begin(++frames, 0, out);
        ClientFrame.write(request, out);
        ClientFrame.end(begin, out);
        Connector.Stream to = stream;
        if (to != null) {
            to.send(out.asBuffer());
        }
    }

    @Override
    public void received(ByteReader frame) {
        List<Response> responses = ServerFrame.read(frame, 0).responses();
        for (Response response : responses) {
            CompletableFuture<Response> asked = pending.remove(response.sequence());
            if (asked != null) {
                asked.complete(response);
            } else if (response instanceof Response.Accepted) {
                accepted.complete(response);
            } else if (response instanceof Response.Nodes seen) {
                nodes = seen.nodes();
            } else if (response instanceof Response.Closed closed) {
                ended(new Ending(closed.refused(), server + ": " + closed.reason(), ConnectionErrors.reasonOf(closed)));
            }
        }
    }

    @Override
    public void ended(Ending why) {
        if (ending != null) {
            return;
        }
        ending = why;
        EndedException failure = new EndedException(why, nodes);
        accepted.completeExceptionally(failure);
        List<CompletableFuture<Response>> unanswered = List.copyOf(pending.values());
        pending.clear();
        unanswered.forEach(answer -> answer.completeExceptionally(failure));
        Connector.Stream last = stream;
        if (last != null) {
            last.end();
        }
    }

    void close() {
        closed = true;
        connector.execute(() -> ended(new Ending(true, "the connection is closed")));
    }

    private static void pause(long millis) {
        try {
            TimeUnit.MILLISECONDS.sleep(millis);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            throw new UnavailableException("interrupted while connecting");
        }
    }
}
