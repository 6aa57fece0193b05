package io.claviger.server.cluster.raft;

import com.alipay.sofa.jraft.Closure;
import com.alipay.sofa.jraft.Status;
import com.alipay.sofa.jraft.entity.Task;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the entries that this node has appended, until JRaft commits or refuses them. Thread-safe.
 *
 * <p>JRaft may refuse one entry and accept the next. A sequencer would mistake that one for the refused one, and reply
 * to the wrong commands. So the entries have numbers, and after a gap none counts as the sequencer's own.
 */
final class PendingEntries {
    private final Runnable refusalListener;
    private final Map<Long, CompletableFuture<Void>> pending = new HashMap<>();
    private long appended;
    private long applied;

    /** Whether an entry of the current sequencer was refused. */
    private boolean hasGap;

    /**
     * Creates an empty list.
     *
     * @param refusalListener is notified of the first refusal after each {@link #settle}
     */
    PendingEntries(Runnable refusalListener) {
        this.refusalListener = refusalListener;
    }

    /** Passes an entry to JRaft. The result completes as {@link ReplicatedLog#append} describes. */
    CompletionStage<Void> append(byte[] entry, Consumer<Task> node) {
        PendingEntry done = add();
        try {
            node.accept(new Task(ByteBuffer.wrap(entry), done));
        } catch (IllegalStateException closing) {
            done.end(new RejectedExecutionException("the log is closed", closing));
        }
        return done.result;
    }

    private synchronized PendingEntry add() {
        PendingEntry done = new PendingEntry(++appended);
        pending.put(done.number, done.result);
        return done;
    }

    /** Returns whether a committed entry is the one for which the sequencer waits. Then it waits for the next one. */
    synchronized boolean takeIfNext(@Nullable Closure done) {
        if (done instanceof PendingEntry own && own.number == applied + 1) {
            applied = own.number;
            return true;
        }
        return false;
    }

    /** <b>Blocks</b> until no entry is pending. The next entry is the first one of a new sequencer. */
    void settle() {
        CompletableFuture<?>[] unfinished;
        synchronized (this) {
            unfinished = pending.values().toArray(new CompletableFuture<?>[0]);
        }
        CompletableFuture.allOf(unfinished).exceptionally(failure -> null).join();
        synchronized (this) {
            applied = appended;
            hasGap = false;
        }
    }

    /** Fails all entries, because the log has ended. */
    void failAll(Throwable cause) {
        List<CompletableFuture<Void>> unfinished;
        synchronized (this) {
            unfinished = List.copyOf(pending.values());
            pending.clear();
        }
        unfinished.forEach(entry -> entry.completeExceptionally(cause));
    }

    private final class PendingEntry implements Closure {
        final long number;
        final CompletableFuture<Void> result = new CompletableFuture<>();

        PendingEntry(long number) {
            this.number = number;
        }

        @Override
        public void run(Status status) {
            end(status.isOk() ? null : new RejectedExecutionException(status.getErrorMsg()));
        }

        void end(@Nullable Throwable failure) {
            boolean isFirstGap;
            synchronized (PendingEntries.this) {
                isFirstGap = pending.remove(number) != null && failure != null && !hasGap;
                hasGap |= isFirstGap;
            }
            if (failure == null) {
                result.complete(null);
            } else {
                result.completeExceptionally(failure);
            }
            if (isFirstGap) {
                refusalListener.run();
            }
        }
    }
}
