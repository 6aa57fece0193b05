package io.claviger.server.admin;

import io.claviger.engine.IncrementalLockCopy;
import io.claviger.engine.IncrementalSessionCopy;
import io.claviger.engine.LockMachine;
import io.claviger.server.sequencer.CommandSequencer;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

/** Copies the engine's locks and sessions in short steps, on the engine's thread. Thread-safe. */
final class StateCopier {
    /** The pause between two steps of a copy. An event loop reads its sockets only when it has no tasks for a moment. */
    private static final Executor AFTER_PAUSE =
            CompletableFuture.delayedExecutor(1, TimeUnit.MILLISECONDS, Runnable::run);

    private final CommandSequencer sequencer;

    StateCopier(CommandSequencer sequencer) {
        this.sequencer = sequencer;
    }

    /** Copies the locks, or those with waiters. */
    CompletionStage<IncrementalLockCopy> locks(boolean contended) {
        return sequencer
                .query(machine -> machine.startCopy(contended))
                .thenCompose(copy -> complete(copy, IncrementalLockCopy::advance));
    }

    CompletionStage<IncrementalSessionCopy> sessions() {
        return sequencer
                .query(LockMachine::startSessionCopy)
                .thenCompose(copy -> complete(copy, IncrementalSessionCopy::advance));
    }

    /** Runs the steps of a copy. The engine serves its clients between them. */
    private <C> CompletionStage<C> complete(C copy, Predicate<C> step) {
        return sequencer
                .query(machine -> step.test(copy))
                .thenCompose(isComplete -> isComplete
                        ? CompletableFuture.completedFuture(copy)
                        : CompletableFuture.completedFuture(copy)
                                .thenComposeAsync(begun -> complete(begun, step), AFTER_PAUSE));
    }
}
