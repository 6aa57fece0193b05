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
 * none is sent while the lock itself must be written. Used on the client's {@link BackendEventLoop} only.
 *
 * <p>A write stays at the head of the queue until its outcome is known. Otherwise writes of one record could overtake
 * each other for ever.
 */
public final class GuardedWriteQueue {
    /** The maximum number of writes that a client accepts for one lock and has not finished. */
    static final int MAX_ACCEPTED = 100_000;

    /**
     * How many writes may read their records before they reach the head of the queue. More would take the connections
     * of the renewals.
     */
    private static final int MAX_STARTED = 4;

    /** Sends the transactions of one write. Thread-safe. */
    public interface TransactionSender {
        /** Sends a transaction when this write is at the head of the queue, and returns at once. */
        CompletableFuture<DynamoOutcome> send(Supplier<CompletableFuture<DynamoOutcome>> transaction);
    }

    private final String name;
    private final Executor loop;
    private final BooleanSupplier lockWriteDue;
    private final Runnable onEmpty;
    private final Set<QueuedWrite> accepted = new LinkedHashSet<>();
    private final Queue<Runnable> unstarted = new ArrayDeque<>();

    /** The writes that are ready to send a transaction. Only the first one may send. */
    private final Set<QueuedWrite> sendQueue = new LinkedHashSet<>();

    private int started;
    private CompletableFuture<?> running = CompletableFuture.completedFuture(null);

    /**
     * @param lockWriteDue whether a renewal, release or hand-off is due. When it has ended, {@link #advance} must be
     *     called
     * @param onEmpty runs when the last write has ended
     */
    GuardedWriteQueue(String name, Executor loop, BooleanSupplier lockWriteDue, Runnable onEmpty) {
        this.name = name;
        this.loop = loop;
        this.lockWriteDue = lockWriteDue;
        this.onEmpty = onEmpty;
    }

    boolean isEmpty() {
        return accepted.isEmpty();
    }

    /** Returns a future that completes on the loop when no transaction is in flight. */
    CompletableFuture<?> transactionEnded() {
        return running;
    }

    /** Returns a future that completes on the loop when the writes that were accepted until now have ended. */
    CompletableFuture<?> allEnded() {
        return CompletableFuture.allOf(
                accepted.stream().map(write -> write.ended).toArray(CompletableFuture<?>[]::new));
    }

    /** Accepts a write, which is started later and then completes the result. */
    <T> void accept(Function<TransactionSender, CompletableFuture<T>> write, CompletableFuture<T> result) {
        if (accepted.size() >= MAX_ACCEPTED) {
            result.completeExceptionally(new RejectedException(MAX_ACCEPTED + " writes under '" + name
                    + "' are unfinished in this client, which is the limit; wait for some of them"));
            return;
        }
        QueuedWrite queued = new QueuedWrite();
        accepted.add(queued);
        unstarted.add(() -> CompletableFuture.<TransactionSender>completedFuture(queued)
                .thenCompose(write)
                .whenComplete((value, failure) -> loop.execute(() -> {
                    if (failure == null) {
                        result.complete(value);
                    } else {
                        result.completeExceptionally(UserCallbacks.cause(failure));
                    }
                    end(queued);
                })));
        advance();
    }

    private void end(QueuedWrite write) {
        started--;
        accepted.remove(write);
        sendQueue.remove(write);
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
        if (running.isDone() && !sendQueue.isEmpty() && !lockWriteDue.getAsBoolean()) {
            sendQueue.iterator().next().sendNext();
        }
    }

    private final class QueuedWrite implements TransactionSender {
        final CompletableFuture<Void> ended = new CompletableFuture<>();
        private @Nullable Runnable next;

        @Override
        public CompletableFuture<DynamoOutcome> send(Supplier<CompletableFuture<DynamoOutcome>> transaction) {
            CompletableFuture<DynamoOutcome> outcome = new CompletableFuture<>();
            loop.execute(() -> {
                next = () -> running = CompletableFuture.completedFuture(transaction)
                        .thenCompose(Supplier::get)
                        .exceptionally(DynamoOutcome.Failed::ofFault)
                        .thenAcceptAsync(outcome::complete, loop);
                sendQueue.add(this);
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
