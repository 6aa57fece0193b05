package io.claviger.server.sequencer;

import io.claviger.engine.Command;
import io.claviger.engine.Event;
import io.claviger.engine.LockMachine;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * The sequencer of a node without a leader. It has no engine, and refuses everything.
 *
 * @param reason returns the current reason, without blocking
 */
public record LeaderlessSequencer(Supplier<String> reason) implements CommandSequencer {
    @Override
    public Optional<String> outage() {
        return Optional.of(reason.get());
    }

    @Override
    public CompletionStage<Event.Reply> submit(Command command) {
        return CompletableFuture.failedFuture(new RejectedExecutionException(reason.get()));
    }

    @Override
    public <T> CompletionStage<T> query(Function<LockMachine, T> query) {
        return CompletableFuture.failedFuture(new RejectedExecutionException(reason.get()));
    }

    @Override
    public void subscribe(long session, Consumer<Event.Notice> observer) {
        // No session opens.
    }

    @Override
    public void unsubscribe(long session) {
        // No session opens.
    }

    @Override
    public void close() {
        // Nothing is open.
    }
}
