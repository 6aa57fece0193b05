package io.claviger.client;

import io.claviger.ClavigerException;
import io.claviger.ServerAddress;
import io.claviger.client.Connector.Ending;
import io.claviger.engine.ByteReader;
import io.claviger.engine.ByteWriter;
import io.claviger.wire.ClientFrame;
import io.claviger.wire.Request;
import io.claviger.wire.Response;
import io.claviger.wire.ServerFrame;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/**
 * An administrator's connection to a server. It sends requests and receives their responses without a session. Thread-safe.
 *
 * <p>A client with several servers tells a frozen one from a slow one as {@link Pings} describes. Here the waiting caller counts the ticks.
 */
final class AdminConnection implements Connector.Listener {
    /** The limit for a ping that lets the caller wait for a silent server, too. */
    static final long NO_PING_LIMIT = Long.MAX_VALUE;

    private static final long POLL_NANOS = 1_000_000_000L;

    private final Connector connector;
    private final ServerAddress server;
    private final CompletableFuture<Response> accepted;

    /** The fields below change on the loop only. */
    private final Map<Long, CompletableFuture<Response>> pending = new HashMap<>();

    private final List<CompletableFuture<Void>> pings = new ArrayList<>();
    private volatile Connector.@Nullable Stream stream;
    private long frames;
    private final AtomicLong framesReceived = new AtomicLong();
    private volatile boolean answersPings;
    private List<Response.Node> nodes = List.of();
    private volatile @Nullable Ending ending;

    /** Whether this client has closed the connection, or is about to. */
    private volatile boolean closed;

    private volatile boolean silent;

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

        private final boolean silent;

        EndedException(Ending ending) {
            this(ending, List.of(), false);
        }

        EndedException(Ending ending, List<Response.Node> nodes, boolean silent) {
            super(ending.message(), null, false, false);
            this.ending = ending;
            this.nodes = nodes;
            this.silent = silent;
        }

        Ending ending() {
            return ending;
        }

        List<Response.Node> nodes() {
            return nodes;
        }

        boolean isSilence() {
            return silent;
        }

        ClavigerException toUser() {
            return NodesSeen.attach(ending.toException(), nodes);
        }
    }

    /**
     * Connects to a server.
     *
     * @param limitNanos the timeout until the port accepts the connection; the first response may take longer
     * @param pingNanos the timeout until the server shows that it runs
     */
    static AdminConnection open(
            Connector connector, ServerAddress server, ClientSettings settings, long limitNanos, long pingNanos)
            throws EndedException {
        AdminConnection connection = new AdminConnection(connector, server);
        connector.execute(() -> {
            connection.stream = connector.open(server, connection);
            connection.send(
                    new Request.Administer(settings.password(), settings.label().get()));
            if (settings.servers().size() > 1) {
                connection.send(null);
            }
        });
        try {
            connection.awaitAcceptance(limitNanos, pingNanos);
            return connection;
        } catch (EndedException failed) {
            connection.close();
            throw failed;
        }
    }

    private void awaitAcceptance(long connectNanos, long pingNanos) throws EndedException {
        long patient = connectNanos * ClientSettings.FIRST_RESPONSE_FACTOR;
        long waited = 0;
        long limit = connectNanos;
        while (waited < limit) {
            long step = Math.min(Pings.TICK_NANOS, limit - waited);
            if (arrives(accepted, step)) {
                return;
            }
            waited += step;
            Connector.Stream opened = stream;
            if (opened != null && !opened.isConnecting()) {
                limit = answersPings ? patient : Math.min(patient, pingNanos);
            }
        }
        throw giveUp();
    }

    ServerAddress server() {
        return server;
    }

    boolean answersPings() {
        return answersPings;
    }

    /** Returns whether this client has left the server because it did not answer. */
    boolean wasSilent() {
        return silent;
    }

    boolean isOpen() {
        return ending == null && !closed;
    }

    /**
     * Sends a request and waits for its response.
     *
     * @param form makes the request for its number
     * @param pingNanos how long a ping may stay unanswered meanwhile
     */
    Response ask(LongFunction<Request> form, long limitNanos, long pingNanos) throws EndedException {
        CompletableFuture<Response> answer = begin(form);
        await(answer, limitNanos, pingNanos);
        return answer.join();
    }

    /**
     * Sends a request that may take long, and waits for its response.
     *
     * @param limitNanos how long to wait after the request, and after each sign that it is under way
     * @param isUnderWay called once a second, and may block
     */
    Response askWhile(LongFunction<Request> form, long limitNanos, BooleanSupplier isUnderWay) throws EndedException {
        CompletableFuture<Response> answer = begin(form);
        long end = System.nanoTime() + limitNanos;
        while (!arrives(answer, POLL_NANOS)) {
            if (System.nanoTime() - end > 0) {
                throw giveUp();
            }
            if (isUnderWay.getAsBoolean()) {
                end = System.nanoTime() + limitNanos;
            }
        }
        return answer.join();
    }

    private CompletableFuture<Response> begin(LongFunction<Request> form) {
        StackReserve.check();
        CompletableFuture<Response> answer = new AnswerFuture<>(connector);
        connector.execute(() -> {
            Ending over = ending;
            if (over != null) {
                answer.completeExceptionally(new EndedException(over));
                return;
            }
            // Frames are numbered from 1, and none has more than one request.
            long number = frames + 1;
            pending.put(number, answer);
            send(form.apply(number));
        });
        return answer;
    }

    /** Returns when the server has answered a ping, or at once if it answers none. */
    void requireRunning(long pingNanos) throws EndedException {
        if (!answersPings) {
            return;
        }
        CompletableFuture<Void> answer = new AnswerFuture<>(connector);
        connector.execute(() -> {
            Ending over = ending;
            if (over != null) {
                answer.completeExceptionally(new EndedException(over));
                return;
            }
            pings.add(answer);
            send(null);
        });
        await(answer, pingNanos, NO_PING_LIMIT);
    }

    private void await(CompletableFuture<?> answer, long limitNanos, long pingNanos) throws EndedException {
        long silentNanos = 0;
        long seen = framesReceived.get();
        for (long left = limitNanos; left > 0 && silentNanos <= pingNanos; left -= Pings.TICK_NANOS) {
            if (arrives(answer, Math.min(Pings.TICK_NANOS, left))) {
                return;
            }
            long received = framesReceived.get();
            silentNanos = received == seen && answersPings ? silentNanos + Pings.TICK_NANOS : 0;
            seen = received;
            if (silentNanos == Pings.TICK_NANOS) {
                connector.execute(() -> send(null));
            }
        }
        throw giveUp();
    }

    /** Ends the connection to a silent server, so that the next request uses another one. */
    private EndedException giveUp() {
        Ending why = Ending.ofSilence(connector.describe(server));
        silent = true;
        closed = true;
        connector.execute(() -> ended(why));
        return new EndedException(why, List.of(), true);
    }

    private static boolean arrives(CompletableFuture<?> answer, long limitNanos) throws EndedException {
        try {
            answer.get(limitNanos, TimeUnit.NANOSECONDS);
            return true;
        } catch (TimeoutException notYet) {
            return false;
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

    /** Sends a frame with a request, or a ping for null. */
    private void send(@Nullable Request request) {
        if (ending != null) {
            return;
        }
        ByteWriter out = new ByteWriter();
        int begin = ClientFrame.begin(++frames, 0, out);
        if (request != null) {
            ClientFrame.write(request, out);
        }
        ClientFrame.end(begin, out);
        Connector.Stream to = stream;
        if (to != null) {
            to.send(out.asBuffer());
        }
    }

    @Override
    public void received(ByteReader frame) {
        List<Response> responses = ServerFrame.read(frame, 0).responses();
        framesReceived.incrementAndGet();
        if (responses.isEmpty()) {
            answersPings = true;
            takePings().forEach(answer -> answer.complete(null));
        }
        for (Response response : responses) {
            CompletableFuture<Response> asked = pending.remove(response.sequence());
            if (asked != null) {
                asked.complete(response);
            } else if (response instanceof Response.Accepted) {
                accepted.complete(response);
            } else if (response instanceof Response.Nodes seen) {
                nodes = seen.nodes();
            } else if (response instanceof Response.Closed closed) {
                ended(ConnectionErrors.announced(closed).named(server + ": " + closed.reason()));
            }
        }
    }

    private List<CompletableFuture<Void>> takePings() {
        List<CompletableFuture<Void>> taken = List.copyOf(pings);
        pings.clear();
        return taken;
    }

    @Override
    public void ended(Ending why) {
        if (ending != null) {
            return;
        }
        ending = why;
        EndedException failure = new EndedException(why, nodes, silent);
        accepted.completeExceptionally(failure);
        List<CompletableFuture<Response>> unanswered = List.copyOf(pending.values());
        pending.clear();
        unanswered.forEach(answer -> answer.completeExceptionally(failure));
        takePings().forEach(answer -> answer.completeExceptionally(failure));
        Connector.Stream last = stream;
        if (last != null) {
            last.end();
        }
    }

    void close() {
        closed = true;
        connector.execute(() -> ended(new Ending(true, "the connection is closed")));
    }
}
