package io.claviger.server.sequencer;

import io.claviger.engine.Command;
import io.claviger.engine.Event;
import io.claviger.engine.Origin;
import io.claviger.engine.OwnerKey;
import io.netty.util.concurrent.Future;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A request of one call for permits. It ends with the grant, with the end of its wait time, or when it is cancelled.
 * Even if these events cross, the request leaves no grant or waiter behind that the client does not know of (S9, L5).
 * Confined to the engine's thread.
 */
public final class Acquisition {
    private final Function<Command, CompletionStage<Event.Reply>> submitting;
    private final MachineLoop loop;
    private final Map<OwnerKey, Acquisition> waiting;
    private final Outcome outcome;
    private final long session;

    /** The owner key of the request. If the engine recognizes a repeated request, this is the key of the first one. */
    private OwnerKey key = new OwnerKey(0, 0);

    private State state = State.ASKED;
    private @Nullable Future<?> timer;
    private Runnable settled = () -> {};

    /** The progress of the request. */
    private enum State {
        ASKED,
        WAITING,
        GRANTED,
        OVER,
        CANCELLED
    }

    /**
     * Receives the outcome of the request. Exactly one outcome is reported, and only once. After
     * {@link #cancelled()} only {@link #unknown} may be called.
     */
    public interface Outcome {
        /** Returns whether a grant belongs to an earlier call with the same key. Then this request is refused. */
        default boolean isOfEarlierCall(Event.Granted granted) {
            return false;
        }

        /** The permits are granted. */
        void granted(Event.Granted granted);

        /** The wait time has passed, or the request would have had to wait but must not. Nothing is left behind. */
        void notGranted();

        /** The engine rejected the request. Nothing is left behind. */
        void refused(Event.Reply answer);

        /** The request stopped waiting because its session or the server ends. */
        void ended(Ending ending);

        /**
         * The engine did not answer, so the outcome of the request is unknown and its session has to end. This may also
         * be called after {@link Acquisition#cancelled()}.
         */
        void unknown();
    }

    /** The reason why a request stopped waiting. */
    public enum Ending {
        /** Its session has ended. */
        SESSION_ENDED,
        /** The server is closing. */
        SERVER_CLOSES
    }

    /**
     * Creates a request of a session. {@link #start} submits it.
     *
     * @param submitting submits a command for the client
     * @param waiting the waiting requests of the session, by owner key. A request adds and removes itself. The session
     *     reports the grant of a key by {@link #granted}
     */
    public Acquisition(
            Function<Command, CompletionStage<Event.Reply>> submitting,
            MachineLoop loop,
            Map<OwnerKey, Acquisition> waiting,
            long session,
            Outcome outcome) {
        this.submitting = submitting;
        this.loop = loop;
        this.waiting = waiting;
        this.session = session;
        this.outcome = outcome;
    }

    /**
     * Submits the request.
     *
     * @param waitNanos the longest wait; {@link Long#MAX_VALUE} = no limit
     * @return completes when the sequencer has answered the command
     */
    public CompletionStage<?> start(Command.Acquire command, long waitNanos) {
        if (state == State.CANCELLED) {
            return CompletableFuture.completedFuture(null);
        }
        key = command.key();
        return submit(command, answer -> {
            if (answer instanceof Event.Queued queued) {
                queued(queued, waitNanos);
            } else if (answer instanceof Event.Granted granted && !outcome.isOfEarlierCall(granted)) {
                key = granted.key();
                granted(granted);
            } else {
                refused(answer);
            }
        });
    }

    /** Sets an action that runs, at least once, when the request has been granted, refused or withdrawn. */
    public void whenSettled(Runnable action) {
        settled = action;
    }

    /** Reports that the permits are granted. */
    public void granted(Event.Granted granted) {
        stopWaiting();
        if (state == State.CANCELLED) {
            giveBack();
        } else if (state != State.OVER && state != State.GRANTED) {
            state = State.GRANTED;
            outcome.granted(granted);
        }
    }

    /** Reports that the server has withdrawn the request, because the client has lost its role. */
    public void dismissed(Event.Dismissed dismissed) {
        if (state == State.WAITING) {
            stopWaiting();
            state = State.OVER;
            outcome.refused(dismissed.asRejection());
        }
    }

    /** Stops waiting, because the session or the server ends. */
    public void end(Ending ending) {
        if (state == State.WAITING) {
            stopWaiting();
            state = State.OVER;
            outcome.ended(ending);
        }
    }

    /**
     * Cancels the request for a client that cancelled the call. The client would not learn of a grant, so a grant is
     * given back.
     */
    public void cancelled() {
        State was = state;
        state = State.CANCELLED;
        stopWaiting();
        if (was == State.WAITING) {
            withdrawOrGiveBack();
        } else if (was == State.GRANTED) {
            giveBack();
        }
    }

    /** Cancels the request at the wish of another call, and tells its own caller that nothing was granted. */
    public void abort() {
        if (state == State.ASKED || state == State.WAITING) {
            cancelled();
            outcome.notGranted();
        }
    }

    private void queued(Event.Queued queued, long waitNanos) {
        key = queued.key();
        if (state == State.CANCELLED) {
            state = State.WAITING;
            cancelled();
            return;
        }
        state = State.WAITING;
        waiting.put(key, this);
        if (waitNanos != Long.MAX_VALUE) {
            timer = loop.executor().schedule(this::timeUp, waitNanos, TimeUnit.NANOSECONDS);
        }
    }

    private void timeUp() {
        if (state == State.WAITING) {
            withdraw(answer -> {
                if (answer instanceof Event.Granted granted) {
                    granted(granted);
                } else if (state == State.WAITING) {
                    stopWaiting();
                    state = State.OVER;
                    outcome.notGranted();
                }
            });
        }
    }

    private void refused(Event.Reply answer) {
        settled.run();
        if (state != State.ASKED) {
            return;
        }
        state = State.OVER;
        if (answer instanceof Event.NotGranted) {
            outcome.notGranted();
        } else {
            outcome.refused(answer);
        }
    }

    private void withdraw(Consumer<Event.Reply> then) {
        submit(new Command.Withdraw(Origin.unnumbered(session), key), then);
    }

    private void giveBack() {
        Command release = new Command.Release(Origin.unnumbered(session), key);
        loop.await(submitting.apply(release), answer -> settled.run(), unknown -> settled.run());
    }

    private CompletionStage<?> submit(Command command, Consumer<Event.Reply> then) {
        CompletionStage<Event.Reply> reply = submitting.apply(command);
        loop.await(reply, then, failure -> unknown());
        return reply;
    }

    /**
     * Gives back a possible grant. The end of the session is not enough, because some servers keep the locks of ended
     * sessions.
     */
    private void unknown() {
        if (state != State.OVER) {
            state = State.OVER;
            stopWaiting();
            withdrawOrGiveBack();
            outcome.unknown();
        }
    }

    /**
     * Submits both a withdrawal and a release; one of them has no effect. Waits for no answer, because none may come.
     */
    private void withdrawOrGiveBack() {
        var unused = submitting.apply(new Command.Withdraw(Origin.unnumbered(session), key));
        giveBack();
    }

    private void stopWaiting() {
        waiting.remove(key, this);
        if (timer != null) {
            timer.cancel(false);
        }
        // A cancelled request is settled only when the engine has refused or undone it.
        if (state != State.CANCELLED) {
            settled.run();
        }
    }
}
