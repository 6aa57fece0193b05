package io.claviger.server.sequencer;

import io.claviger.engine.Command;
import io.claviger.engine.Event;
import io.claviger.engine.LockMachine;
import io.claviger.server.net.FaultLogger;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Connects the fronts with the lock engine. Puts the commands of all fronts into one order, applies them, and sends
 * notices to the sessions of this server.
 *
 * <p><b>Blocking.</b> Only {@link #close()} may block.
 *
 * <p><b>Order.</b> Commands submitted by one thread are applied in the order of the calls. Replies and notices come in
 * the order of the commands: the reply to a command, then its notices, then the reply to the next command. If the stage
 * is complete when {@link #submit} returns, the reply counts as sent at that moment. Callbacks of stages and observers
 * may submit commands. These are applied after all earlier replies and notices are sent.
 *
 * <p>Thread-safe.
 */
public interface CommandSequencer extends AutoCloseable {

    /**
     * Applies a command after all earlier ones.
     *
     * <p><b>Failure.</b> If the stage fails or never completes, it is unknown whether the command was applied. The
     * caller then ends the session, which releases a possible grant. The sequencer never submits a command twice.
     *
     * @return the reply; the stage may complete after this method returns
     */
    CompletionStage<Event.Reply> submit(Command command);

    /**
     * Applies a command like the other method, if an admission accepts it. A rejection is sent in the order of the
     * commands, and is not logged. A retry of a command that has taken effect gets its reply instead (S8, K4). A
     * sequencer that does not implement this method applies nothing.
     */
    default CompletionStage<Event.Reply> submit(Command command, CommandAdmissionCheck admission) {
        return CompletableFuture.failedFuture(
                new RejectedExecutionException(outage().orElse("this sequencer cannot check permissions")));
    }

    /** Applies a command that changes nothing and needs no permission. Completes if a change can be confirmed now. */
    default CompletionStage<Event.Reply> confirmChange() {
        return submit(new Command.Tick());
    }

    /**
     * Returns how much memory the pending commands of one connection may take now, counted by
     * {@link CommandMemoryEstimator}. Beyond that, a front submits no further request of the connection until it has a
     * reply. A connection without pending commands may always submit one. The result shrinks while commands wait for
     * the disk.
     */
    default long allowanceBytes() {
        return CommandMemoryEstimator.MAX_PER_CONNECTION;
    }

    /** Returns {@link LockMachine#hasRoomForReply} for the current state. Must be called on the engine's thread. */
    default boolean hasRoomForReply(Command command) {
        return true;
    }

    /**
     * Adds a session. From now on its notices go to the observer, on a thread of the sequencer. Must be called before
     * the command that opens the session.
     */
    void subscribe(long session, Consumer<Event.Notice> observer);

    /** Returns whether new data is rejected because the disk is full, or that of a node which the quorum needs. */
    default boolean isDiskFull() {
        return false;
    }

    /**
     * Returns why this server applies no command at all, as one line; empty if it does. A front reports this reason to
     * its clients, and that nothing was done.
     */
    default Optional<String> outage() {
        return Optional.empty();
    }

    /**
     * Lets a reader see the state on the engine's thread, as it is. Unlike a query, this applies no command and needs no
     * quorum, so the state may be outdated. Does nothing if there is no state.
     */
    default void peek(Consumer<LockMachine> reader) {}

    /** Stops the notices of a session. Does not end the session. */
    void unsubscribe(long session);

    /**
     * Reads the state of the engine between two commands, with its time brought up to date. The function must neither
     * change the engine nor keep a reference to it.
     */
    <T> CompletionStage<T> query(Function<LockMachine, T> query);

    /**
     * Called before the server closes its connections. If the state outlives this server, the end of a connection no
     * longer ends its session. The next server ends it when its client cannot rely on its grants any more (S17, S18).
     */
    default void keepSessions() {}

    /** Rejects all further commands. Closing twice is harmless. */
    @Override
    void close();

    /**
     * Delivers the result of a stage to a callback. If the stage is already complete, this happens within the call and
     * is cheaper.
     */
    static <T> void deliver(CompletionStage<T> stage, Consumer<T> then, Consumer<Throwable> failed) {
        CompletableFuture<T> future = stage.toCompletableFuture();
        if (future.isDone() && !future.isCompletedExceptionally()) {
            then.accept(future.join());
            return;
        }
        stage.whenComplete((value, failure) -> {
            Runnable callback = failure == null ? () -> then.accept(value) : () -> failed.accept(failure);
            FaultLogger.around(callback).run();
        });
    }
}
