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
 * Tracks one call's request for permits. It ends with the grant, with its timeout, or when it is cancelled. Even if
 * these events race, the request leaves no grant or waiter behind that the client does not know of (S9, L5). Confined
 * to the engine's thread.
 */
public final class LockAcquisition {
    private final Function<Command, CompletionStage<Event.Reply>> submitter;
    private final StateMachineLoop loop;
    private final Map<OwnerKey, LockAcquisition> waiting;
    private final OutcomeListener listener;
    private final long session;

    /** The owner key of the request. If the engine recognizes a repeated request, this is the key of the first one. */
    private OwnerKey key = new OwnerKey(0, 0);

    private State state = State.SUBMITTED;
    private @Nullable Future<?> timer;
    private Runnable settled = () -> {};

    /** The progress of the request. */
    private enum State {
        SUBMITTED,
        WAITING,
        GRANTED,
        ENDED,
        CANCELLED
    }

    /**
     * Receives the outcome of the request. Exactly one outcome is reported, and only once. After
     * {@link #cancelled()} only {@link #unknown} may be called.
     */
    public interface OutcomeListener {
        /** Returns whether a grant belongs to an earlier call with the same key. Then this request is refused. */
        default boolean isOfEarlierCall(Event.Granted granted) {
            return false;
        }

        /** The permits are granted. */
        void granted(Event.Granted granted);

        /** The wait has timed out, or the request would have had to wait but must not. Nothing is left behind. */
        void notGranted();

        /** The engine rejected the request. Nothing is left behind. */
        void refused(Event.Reply reply);

        /** The request stopped waiting because its session or the server ends. */
        void ended(WaitEndReason reason);

        /**
         * The engine did not reply, so the outcome of the request is unknown and its session has to end. This may also
         * be called after {@link LockAcquisition#cancelled()}.
         */
        void unknown();
    }

    /** The reason why a request stopped waiting. */
    public enum WaitEndReason {
        /** Its session has ended. */
        SESSION_ENDED,
        /** The server is closing. */
        SERVER_CLOSES
    }

    /**
     * Creates a request of a session. {@link #start} submits it.
     *
     * @param submitter submits a command for the client
     * @param waiting the waiting requests of the session, by owner key. A request adds and removes itself. The session
     *     reports the grant of a key by {@link #granted}
     */
    public LockAcquisition(
            Function<Command, CompletionStage<Event.Reply>> submitter,
            StateMachineLoop loop,
            Map<OwnerKey, LockAcquisition> waiting,
            long session,
            OutcomeListener listener) {
        this.submitter = submitter;
        this.loop = loop;
        this.waiting = waiting;
        this.session = session;
        this.listener = listener;
    }

    /**
     * Submits the request.
     *
     * @param waitNanos the longest wait; {@link Long#MAX_VALUE} = no limit
     * @return completes when the sequencer has replied to the command
     */
    public CompletionStage<?> start(Command.Acquire command, long waitNanos) {
        if (state == State.CANCELLED) {
            return CompletableFuture.completedFuture(null);
        }
        key = command.key();
        return submit(command, reply -> {
            if (reply instanceof Event.Queued queued) {
                queued(queued, waitNanos);
            } else if (reply instanceof Event.Granted granted && !listener.isOfEarlierCall(granted)) {
                key = granted.key();
                granted(granted);
            } else {
                refused(reply);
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
            release();
        } else if (state != State.ENDED && state != State.GRANTED) {
            state = State.GRANTED;
            listener.granted(granted);
        }
    }

    /** Reports that the server has withdrawn the request, because the client has lost its role. */
    public void dismissed(Event.Dismissed dismissed) {
        if (state == State.WAITING) {
            stopWaiting();
            state = State.ENDED;
            listener.refused(dismissed.asRejection());
        }
    }

    /** Stops waiting, because the session or the server ends. */
    public void end(WaitEndReason reason) {
        if (state == State.WAITING) {
            stopWaiting();
            state = State.ENDED;
            listener.ended(reason);
        }
    }

    /**
     * Cancels the request for a client that cancelled the call. The client would not learn of a grant, so a grant is
     * released.
     */
    public void cancelled() {
        State previous = state;
        state = State.CANCELLED;
        stopWaiting();
        if (previous == State.WAITING) {
            withdrawOrRelease();
        } else if (previous == State.GRANTED) {
            release();
        }
    }

    /** Cancels the request on behalf of another call, and notifies its own caller that nothing was granted. */
    public void abort() {
        if (state == State.SUBMITTED || state == State.WAITING) {
            cancelled();
            listener.notGranted();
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
            timer = loop.executor().schedule(this::onTimeout, waitNanos, TimeUnit.NANOSECONDS);
        }
    }

    private void onTimeout() {
        if (state == State.WAITING) {
            withdraw(reply -> {
                if (reply instanceof Event.Granted granted) {
                    granted(granted);
                } else if (state == State.WAITING) {
                    stopWaiting();
                    state = State.ENDED;
                    listener.notGranted();
                }
            });
        }
    }

    private void refused(Event.Reply reply) {
        settled.run();
        if (state != State.SUBMITTED) {
            return;
        }
        state = State.ENDED;
        if (reply instanceof Event.NotGranted) {
            listener.notGranted();
        } else {
            listener.refused(reply);
        }
    }

    private void withdraw(Consumer<Event.Reply> then) {
        submit(new Command.Withdraw(Origin.unnumbered(session), key), then);
    }

    private void release() {
        Command release = new Command.Release(Origin.unnumbered(session), key);
        loop.await(submitter.apply(release), reply -> settled.run(), unknown -> settled.run());
    }

    private CompletionStage<?> submit(Command command, Consumer<Event.Reply> then) {
        CompletionStage<Event.Reply> reply = submitter.apply(command);
        loop.await(reply, then, failure -> unknown());
        return reply;
    }

    /**
     * Releases a possible grant. The end of the session is not enough, because some servers keep the locks of ended
     * sessions.
     */
    private void unknown() {
        if (state != State.ENDED) {
            state = State.ENDED;
            stopWaiting();
            withdrawOrRelease();
            listener.unknown();
        }
    }

    /**
     * Submits both a withdrawal and a release; one of them has no effect. Waits for no reply, because none may come.
     */
    private void withdrawOrRelease() {
        var unused = submitter.apply(new Command.Withdraw(Origin.unnumbered(session), key));
        release();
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
