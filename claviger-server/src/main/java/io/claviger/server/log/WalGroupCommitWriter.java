package io.claviger.server.log;

import io.claviger.server.log.ReplicatedLog.Replica;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;

/** Writes all waiting entries as one block, with one fsync, and then applies them. */
final class WalGroupCommitWriter {
    /** An entry that is not written yet. */
    private static final class QueuedEntry {
        final byte[] entry;
        final CompletableFuture<Void> applied = new CompletableFuture<>();

        QueuedEntry(byte[] entry) {
            this.entry = entry;
        }
    }

    private final WalSegments segments;
    private final DiskSpacePreallocator space;
    private final Replica replica;
    private final Executor thread;

    /** The monitor of the queue guards the queue and {@code scheduled}. */
    private final Queue<QueuedEntry> queue = new ArrayDeque<>();

    private boolean scheduled;

    /** Why new entries are rejected; null = they are accepted. Written while holding the monitor of the queue. */
    private volatile @Nullable RejectedExecutionException refusal;

    // Only the writing thread uses the fields below.
    private WalSegmentWriter segment;
    private long lastIndex;

    /**
     * Creates the writer.
     *
     * @param newest the segment for the next entry
     * @param lastIndex the index of the last entry on disk
     */
    WalGroupCommitWriter(
            WalSegments segments,
            DiskSpacePreallocator space,
            Replica replica,
            Executor thread,
            WalSegmentWriter newest,
            long lastIndex) {
        this.segments = segments;
        this.space = space;
        this.replica = replica;
        this.thread = thread;
        this.segment = newest;
        this.lastIndex = lastIndex;
    }

    CompletionStage<Void> append(byte[] entry) {
        QueuedEntry next = new QueuedEntry(entry);
        synchronized (queue) {
            if (refusal != null) {
                return CompletableFuture.failedFuture(refusal);
            }
            queue.add(next);
            schedule();
        }
        return next.applied;
    }

    boolean isOpen() {
        return refusal == null;
    }

    /** Rejects new entries from now on. Entries that are already waiting are still written. */
    void refuse(RejectedExecutionException reason) {
        synchronized (queue) {
            if (refusal == null) {
                refusal = reason;
            }
        }
    }

    /**
     * Rejects the entries that are still waiting, and closes the segment. Called after the writing thread has ended.
     */
    void close() throws IOException {
        refuseWaiting();
        segment.close();
    }

    private void schedule() {
        synchronized (queue) {
            if (!scheduled) {
                scheduled = true;
                thread.execute(this::writeWaiting);
            }
        }
    }

    private void writeWaiting() {
        synchronized (queue) {
            scheduled = false;
        }
        try {
            while (canWrite()) {
                write(takeBlock());
            }
        } catch (IOException | RuntimeException | Error broken) {
            refuse(new RejectedExecutionException("the log cannot be written any more", broken));
            refuseWaiting();
            replica.failed(broken);
        }
    }

    /** Returns whether an entry is waiting and a segment has room for it. */
    private boolean canWrite() throws IOException {
        QueuedEntry next;
        synchronized (queue) {
            next = queue.peek();
        }
        return next != null && (freeBytes() >= WalBlockCodec.size(next.entry) || beginSegment());
    }

    /** Returns how many bytes the entries of the next block can have. */
    private int freeBytes() {
        return Math.min(WalBlockCodec.maxBytes(segments.segmentBytes()), segment.freeBytes()) - WalBlockCodec.HEADER;
    }

    private boolean beginSegment() throws IOException {
        CompletableFuture<WalSegmentWriter> next = space.next();
        if (!next.isDone()) {
            // The next segment is not ready, because the disk is slow or full. Continue when it is.
            next.thenRun(this::schedule);
            return false;
        }
        segments.begin(lastIndex + 1);
        segment.seal(lastIndex + 1);
        segment.close();
        segment = next.join();
        space.nextTaken();
        return true;
    }

    private List<QueuedEntry> takeBlock() {
        List<QueuedEntry> block = new ArrayList<>();
        int free = freeBytes();
        synchronized (queue) {
            for (QueuedEntry next = queue.peek(); next != null; next = queue.peek()) {
                free -= WalBlockCodec.size(next.entry);
                if (free < 0) {
                    break;
                }
                block.add(queue.remove());
            }
        }
        return block;
    }

    private void write(List<QueuedEntry> block) throws IOException {
        try {
            List<byte[]> entries = new ArrayList<>(block.size());
            for (QueuedEntry next : block) {
                entries.add(replica.stamp(next.entry));
            }
            segment.append(lastIndex + 1, entries);
            for (int i = 0; i < entries.size(); i++) {
                lastIndex++;
                replica.apply(lastIndex, entries.get(i));
                block.get(i).applied.complete(null);
            }
        } catch (IOException | RuntimeException | Error broken) {
            block.forEach(next -> next.applied.completeExceptionally(broken));
            throw broken;
        }
    }

    private void refuseWaiting() {
        List<QueuedEntry> refused;
        synchronized (queue) {
            refused = List.copyOf(queue);
            queue.clear();
        }
        refused.forEach(next -> next.applied.completeExceptionally(Objects.requireNonNull(refusal)));
    }
}
