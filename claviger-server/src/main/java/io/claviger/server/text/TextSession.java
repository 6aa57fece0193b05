package io.claviger.server.text;

import io.claviger.engine.Command;
import io.claviger.engine.Event;
import io.claviger.engine.EngineLimits;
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
 * The session of one connection. Passes the engine's replies and notices to the connection's event loop.
 *
 * <p>A reply may be late, fail or never come. If it fails, or does not come within {@link TextLimits#ANSWER_MILLIS}, it
 * is unknown whether the command was applied. Then the server tells the client, and closes the connection. This ends the
 * session and frees its lock.
 */
final class TextSession {
    private final TextConnection connection;
    private final CommandSequencer sequencer;
    private final AuthorizationGate.CommandSubmitter pass;
    private final Origin origin;

    /** Answers that wait for the replies to earlier commands, each with the number of these commands. */
    private final Queue<Deferred> deferred = new ConcurrentLinkedQueue<>();

    private final Command.OpenSession opening;

    /** Why the engine refused to open this session; null if it has not, or has opened it since. */
    private Event.@Nullable Rejected notOpened;

    private boolean mustOpen = true;
    private boolean ended;
    private long submitted;
    private long answered;
    private long progressNanos;
    private boolean watched;

    /** The memory of the unanswered commands and of the deferred answers. */
    private long pendingBytes;

    /** Whether lines may be waiting for replies. */
    private boolean paused;

    private record Deferred(long after, int bytes, Runnable answer) {}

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

        OwnerKey secret = connection.tools().keys().next();
        String address = ClientNetworkKey.of(connection.peer());
        return new TextSession(
                connection,
                observer,
                new Command.OpenSession(id, SessionKind.CONNECTION, 0, secret, cut(label), address));
    }

    Origin origin() {
        return origin;
    }

    /**
     * Submits a command, and passes the reply on unless the session has ended meanwhile. The first command opens the
     * session. If the server is full, the reply names that cause, and the next command tries again.
     */
    void submit(Command command, Consumer<Event.Reply> then) {
        if (mustOpen && !ended) {
            mustOpen = false;
            pass(opening, reply -> {
                notOpened = reply instanceof Event.Rejected rejected ? rejected : null;
                mustOpen = notOpened != null;
            });
        }
        pass(command, reply -> {
            if (!ended) {
                then.accept(notOpened == null ? reply : notOpened);
            }
        });
    }

    /** Ends the session, which releases its locks, and then runs the action. */
    void end(Runnable then) {
        if (ended) {
            return;
        }
        ended = true;
        pass(new Command.EndSession(origin), reply -> then.run());
        connection.front().gate().unsubscribe(origin.session());
    }

    /**
     * Gives an answer that needs no command, after the answers to all earlier commands.
     *
     * @param idBytes the length of the id, which the answer keeps
     */
    void inOrder(int idBytes, Runnable answer) {
        if (unanswered() == 0) {
            answer.run();
        } else {
            int bytes = CommandMemoryEstimator.BASE + idBytes;
            pendingBytes += bytes;
            deferred.add(new Deferred(submitted, bytes, answer));
        }
    }

    /** Returns whether the next line has to wait for replies. Then the connection is resumed when enough have come. */
    boolean isBusy() {
        boolean busy = unanswered() >= TextLimits.MAX_UNANSWERED
                || (unanswered() > 0 && pendingBytes >= sequencer.allowanceBytes());
        paused |= busy;
        return busy;
    }

    private long unanswered() {
        return submitted - answered;
    }

    private void pass(Command command, Consumer<Event.Reply> then) {
        CompletionStage<Event.Reply> stage = pass.submit(command);
        CompletableFuture<Event.Reply> future = stage.toCompletableFuture();
        if (future.isDone() && !future.isCompletedExceptionally()) {
            then.accept(future.join());
            return;
        }
        if (unanswered() == 0) {
            progressNanos = System.nanoTime();
        }
        submitted++;
        int bytes = CommandMemoryEstimator.of(command);
        pendingBytes += bytes;
        if (!watched) {
            watch(TextLimits.ANSWER_MILLIS);
        }
        stage.whenComplete((reply, failure) -> onLoop(() -> {
            answered++;
            pendingBytes -= bytes;
            progressNanos = System.nanoTime();
            if (failure != null) {
                connection.outcomeUnknown(String.valueOf(failure.getMessage()));
            } else {
                then.accept(reply);
            }
            answerDeferred();
            if (paused
                    && unanswered() <= TextLimits.MAX_UNANSWERED / 2
                    && pendingBytes <= sequencer.allowanceBytes() / 2) {
                paused = false;
                connection.resume();
            }
        }));
    }

    private void answerDeferred() {
        while (!ended && !deferred.isEmpty() && deferred.peek().after() <= answered) {
            Deferred next = deferred.remove();
            pendingBytes -= next.bytes();
            next.answer().run();
        }
    }

    /** Starts a timer for late replies. A single timer is enough for all commands, because replies come in order. */
    private void watch(long millis) {
        watched = true;
        connection.after(millis, TimeUnit.MILLISECONDS, () -> {
            watched = false;
            long silentMillis = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - progressNanos);
            if (unanswered() > 0 && silentMillis >= TextLimits.ANSWER_MILLIS) {
                connection.outcomeUnknown("no response within " + silentMillis + " ms");
            } else if (unanswered() > 0) {
                watch(TextLimits.ANSWER_MILLIS - silentMillis);
            }
        });
    }

    private void onLoop(Runnable action) {
        connection.onLoop(action);
    }

    /** Returns as much of a label as the engine accepts. */
    static String cut(String label) {
        if (label.length() <= EngineLimits.MAX_LABEL_LENGTH) {
            return label;
        }
        int end = EngineLimits.MAX_LABEL_LENGTH;
        // Do not cut a surrogate pair in half.
        return label.substring(0, Character.isHighSurrogate(label.charAt(end - 1)) ? end - 1 : end);
    }
}
