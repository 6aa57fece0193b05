package io.claviger.server.text;

import io.claviger.engine.Command;
import io.claviger.engine.EngineLimits;
import io.claviger.engine.Event;
import io.claviger.engine.Origin;
import io.claviger.engine.OwnerKey;
import io.claviger.engine.SessionKind;
import io.claviger.server.gate.AuthorizationGate;
import io.claviger.server.limits.ClientNetworkKey;
import io.claviger.server.sequencer.CommandMemoryEstimator;
import io.claviger.server.sequencer.CommandSequencer;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The session of one connection. Forwards the engine's replies and notices to the connection's event loop.
 *
 * <p>A reply may be late, fail or never come. If it fails, or does not come within {@link TextLimits#REPLY_TIMEOUT_MILLIS}, it
 * is unknown whether the command was applied. Then the server notifies the client, and closes the connection. This ends
 * the session and frees its lock.
 */
final class TextSession {
    private final TextConnection connection;
    private final CommandSequencer sequencer;
    private final AuthorizationGate.CommandSubmitter pass;
    private final Origin origin;

    /** Responses that wait for the replies to earlier commands, each with the number of these commands. */
    private final Queue<DeferredResponse> deferred = new ConcurrentLinkedQueue<>();

    private final Command.OpenSession opening;

    /**
     * The engine's rejection of the opening of this session; null if there was none, or the session has been opened
     * since.
     */
    private Event.@Nullable Rejected openRejection;

    private boolean mustOpen = true;
    private boolean ended;
    private long submitted;
    private long completed;
    private long progressNanos;
    private boolean timerRunning;

    /** The memory of the pending commands and of the deferred responses. */
    private long pendingBytes;

    /** Whether lines may be waiting for replies. */
    private boolean paused;

    private record DeferredResponse(long after, int bytes, Runnable respond) {}

    private TextSession(TextConnection connection, Consumer<Event.Notice> observer, Command.OpenSession opening) {
        long id = opening.session();
        this.opening = opening;
        this.connection = connection;
        this.sequencer = connection.front().sequencer();
        this.origin = Origin.unnumbered(id);
        this.pass = connection.front().gate().submitterFor(connection.caller());
        pass.subscribe(
                id,
                notice -> onLoop(() -> {
                    if (!ended) {
                        observer.accept(notice);
                    }
                }));
    }

    static TextSession open(TextConnection connection, String label, Consumer<Event.Notice> observer) {
        long id = connection.front().nextSession();

        OwnerKey secret = connection.scratch().keys().next();
        String address = ClientNetworkKey.of(connection.peer());
        return new TextSession(
                connection,
                observer,
                new Command.OpenSession(id, SessionKind.CONNECTION, 0, secret, truncateLabel(label), address));
    }

    Origin origin() {
        return origin;
    }

    /**
     * Submits a command, and forwards the reply unless the session has ended meanwhile. The first command opens the
     * session. If the server is full, the reply names that cause, and the next command retries.
     */
    void submit(Command command, Consumer<Event.Reply> then) {
        if (mustOpen && !ended) {
            mustOpen = false;
            send(opening, reply -> {
                openRejection = reply instanceof Event.Rejected rejected ? rejected : null;
                mustOpen = openRejection != null;
            });
        }
        send(command, reply -> {
            if (!ended) {
                then.accept(openRejection == null ? reply : openRejection);
            }
        });
    }

    /** Ends the session, which releases its locks, and then runs the action. */
    void end(Runnable then) {
        if (ended) {
            return;
        }
        ended = true;
        send(new Command.EndSession(origin), reply -> then.run());
        connection.front().gate().unsubscribe(origin.session());
    }

    /**
     * Sends a response that needs no command, after the responses to all earlier commands.
     *
     * @param idBytes the length of the id, which the response keeps
     */
    void respondInOrder(int idBytes, Runnable respond) {
        if (pendingCommands() == 0) {
            respond.run();
        } else {
            int bytes = CommandMemoryEstimator.BASE + idBytes;
            pendingBytes += bytes;
            deferred.add(new DeferredResponse(submitted, bytes, respond));
        }
    }

    /** Returns whether the next line has to wait for replies. Then the connection is resumed when enough have come. */
    boolean isBusy() {
        boolean busy = pendingCommands() >= TextLimits.MAX_PENDING_COMMANDS
                || (pendingCommands() > 0 && pendingBytes >= sequencer.allowanceBytes());
        paused |= busy;
        return busy;
    }

    private long pendingCommands() {
        return submitted - completed;
    }

    private void send(Command command, Consumer<Event.Reply> then) {
        CompletionStage<Event.Reply> stage = pass.submit(command);
        CompletableFuture<Event.Reply> future = stage.toCompletableFuture();
        if (future.isDone() && !future.isCompletedExceptionally()) {
            then.accept(future.join());
            return;
        }
        if (pendingCommands() == 0) {
            progressNanos = System.nanoTime();
        }
        submitted++;
        int bytes = CommandMemoryEstimator.of(command);
        pendingBytes += bytes;
        if (!timerRunning) {
            startReplyTimer(TextLimits.REPLY_TIMEOUT_MILLIS);
        }
        stage.whenComplete((reply, failure) -> onLoop(() -> {
            completed++;
            pendingBytes -= bytes;
            progressNanos = System.nanoTime();
            if (failure != null) {
                connection.outcomeUnknown(String.valueOf(failure.getMessage()));
            } else {
                then.accept(reply);
            }
            sendDeferred();
            if (paused
                    && pendingCommands() <= TextLimits.MAX_PENDING_COMMANDS / 2
                    && pendingBytes <= sequencer.allowanceBytes() / 2) {
                paused = false;
                connection.resume();
            }
        }));
    }

    private void sendDeferred() {
        while (!ended && !deferred.isEmpty() && deferred.peek().after() <= completed) {
            DeferredResponse next = deferred.remove();
            pendingBytes -= next.bytes();
            next.respond().run();
        }
    }

    /** Starts a timer for late replies. A single timer is enough for all commands, because replies come in order. */
    private void startReplyTimer(long millis) {
        timerRunning = true;
        connection.schedule(millis, TimeUnit.MILLISECONDS, () -> {
            timerRunning = false;
            long silentMillis = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - progressNanos);
            if (pendingCommands() > 0 && silentMillis >= TextLimits.REPLY_TIMEOUT_MILLIS) {
                connection.outcomeUnknown("no response within " + silentMillis + " ms");
            } else if (pendingCommands() > 0) {
                startReplyTimer(TextLimits.REPLY_TIMEOUT_MILLIS - silentMillis);
            }
        });
    }

    private void onLoop(Runnable action) {
        connection.onLoop(action);
    }

    /** Returns as much of a label as the engine accepts. */
    static String truncateLabel(String label) {
        if (label.length() <= EngineLimits.MAX_LABEL_LENGTH) {
            return label;
        }
        int end = EngineLimits.MAX_LABEL_LENGTH;
        // Do not cut a surrogate pair in half.
        return label.substring(0, Character.isHighSurrogate(label.charAt(end - 1)) ? end - 1 : end);
    }
}
