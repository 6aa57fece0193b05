package io.claviger.dynamodb.locks;

import io.claviger.RejectedException;
import io.claviger.backend.UserCallbacks;
import io.claviger.dynamodb.items.DynamoOutcome;
import java.util.ArrayDeque;
import java.util.LinkedHashSet;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Orders one client's writes of records under one lock. Each is a transaction that checks the lock's item, and while it
 * runs DynamoDB refuses every other transaction and write of that item. So the transactions are sent one at a time, and
 * none is sent while the lock itself must be written. Used on the client's {@link Loop} only.
 *
 * <p>A write keeps its turn until its outcome is known. Otherwise writes of one record could overtake each other for ever.
 */
public final class GuardedWrites {
    /** The most writes that a client accepts for one lock and has not finished. */
    static final int MAX_ACCEPTED = 100_000;

    /** How many writes may read their records ahead of their turn. More would take the connections of the renewals. */
    private static final int MAX_STARTED = 4;

    /** Sends the transactions of one write. Thread-safe. */
    public interface Turn {
        /** Sends a transaction when it is this write's turn, and returns at once. */
        CompletableFuture<DynamoOutcome> send(Supplier<CompletableFuture<DynamoOutcome>> transaction);
    }

    private final String name;
    private final Executor loop;
    private final BooleanSupplier lockGoesFirst;
    private final Runnable onEmpty;
    private final Set<Accepted> accepted = new LinkedHashSet<>();
    private final Queue<Runnable> unstarted = new ArrayDeque<>();

    /** The writes that have asked for their turn. It is that of the first. */
    private final Set<Accepted> line = new LinkedHashSet<>();

    private int started;
    private CompletableFuture<?> running = CompletableFuture.completedFuture(null);

    /**
     * @param lockGoesFirst whether a renewal, release or hand-off is due. When it is over, {@link #advance} must be called
     * @param onEmpty runs when the last write has ended
     */
    GuardedWrites(String name, Executor loop, BooleanSupplier lockGoesFirst, Runnable onEmpty) {
        this.name = name;
        this.loop = loop;
        this.lockGoesFirst = lockGoesFirst;
        this.onEmpty = onEmpty;
    }

    boolean isEmpty() {
        return accepted.isEmpty();
    }

    /** Returns a future that completes on the loop when no transaction is under way. */
    CompletableFuture<?> transactionEnded() {
        return running;
    }

    /** Returns a future that completes on the loop when the writes that were accepted until now have ended. */
    CompletableFuture<?> allEnded() {
        return CompletableFuture.allOf(
                accepted.stream().map(write -> write.ended).toArray(CompletableFuture<?>[]::new));
    }

    /** Accepts a write, which is started later and then completes the result. */
    <T> void accept(Function<Turn, CompletableFuture<T>> write, CompletableFuture<T> result) {
        if (accepted.size() >= MAX_ACCEPTED) {
            result.completeExceptionally(new RejectedException(MAX_ACCEPTED + " writes under '" + name
                    + "' are unfinished in this client, which is the limit; wait for some of them"));
            return;
        }
        Accepted turn = new Accepted();
        accepted.add(turn);
        unstarted.add(() -> CompletableFuture.<Turn>completedFuture(turn)
                .thenCompose(write)
                .whenComplete((value, failure) -> loop.execute(() -> {
                    if (failure == null) {
                        result.complete(value);
                    } else {
                        result.completeExceptionally(UserCallbacks.cause(failure));
                    }
                    end(turn);
                })));
        advance();
    }

    private void end(Accepted write) {
        started--;
        accepted.remove(write);
        line.remove(write);
        write.ended.complete(null);
        advance();
        if (accepted.isEmpty()) {
            onEmpty.run();
        }
    }

    /** Starts and sends everything that need not wait any longer. */
    void advance() {
        while (started < MAX_STARTED && !unstarted.isEmpty()) {
            started++;
            unstarted.remove().run();
        }
        if (running.isDone() && !line.isEmpty() && !lockGoesFirst.getAsBoolean()) {
            line.iterator().next().sendNext();
        }
    }

    private final class Accepted implements Turn {
        final CompletableFuture<Void> ended = new CompletableFuture<>();
        private @Nullable Runnable next;

        @Override
        public CompletableFuture<DynamoOutcome> send(Supplier<CompletableFuture<DynamoOutcome>> transaction) {
            CompletableFuture<DynamoOutcome> outcome = new CompletableFuture<>();
            loop.execute(() -> {
                next = () -> running = transaction.get().thenAcceptAsync(outcome::complete, loop);
                line.add(this);
                advance();
            });
            return outcome;
        }

        void sendNext() {
            Runnable transaction = next;
            next = null;
            if (transaction != null) {
                transaction.run();
            }
        }
    }
}
