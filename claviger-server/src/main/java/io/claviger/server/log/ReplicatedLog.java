package io.claviger.server.log;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * An ordered and durable sequence of entries. Each entry is applied by a {@link Replica} as soon as it is durable, and
 * again after a restart, always in the same order.
 */
public interface ReplicatedLog extends AutoCloseable {
    /** The length of the longest entry: 1,000,000 bytes. */
    int MAX_ENTRY_BYTES = 1_000_000;

    /** A state that is restored from a snapshot and the entries after it. */
    interface ReplayTarget {
        /** Replaces the state with a snapshot, which contains all entries up to {@code index}. */
        void restore(long index, ByteBuffer snapshot) throws IOException;

        /** Applies an entry. The indices are consecutive; the first entry of a log has index 1. */
        void apply(long index, byte[] entry);
    }

    /**
     * The state of this server. During {@link #start}, the log calls these methods on the caller's thread, and later on
     * its own threads. No method may block.
     */
    interface Replica extends ReplayTarget {
        /**
         * Returns a copy of the entry that contains the machine time. Called just before the entry is written.
         *
         * @return an entry with the same length as {@code entry}
         */
        byte[] stamp(byte[] entry);

        /**
         * Reports that the disk has become full, or that it has space again. On a full disk, the log still accepts at
         * least one segment (8 MiB) of entries. Use them for commands that end or renew something, and store a
         * snapshot, which deletes old segments.
         */
        void diskFull(boolean full);

        /**
         * Reports that the log cannot be written any more, for example after a failed fsync. Only a restart can find
         * out which of the last entries are durable, so the server should halt.
         */
        void failed(Throwable cause);
    }

    /** Restores the state from disk. Returns when all durable entries have been applied. Must be called only once. */
    void start(Replica replica) throws IOException;

    /**
     * Appends an entry. Entries keep the order of the calls. The caller limits the number of pending entries.
     *
     * @param entry at most {@link #MAX_ENTRY_BYTES} long. The caller must not change it afterwards
     * @return completes when the entry is durable and has been applied. After a
     *     {@link java.util.concurrent.RejectedExecutionException}, the entry was not written. After any other failure,
     *     it may be applied at the next start. Dependent stages run on the thread that writes the log
     */
    CompletionStage<Void> append(byte[] entry);

    /** Returns whether other servers lead this log too. Then a former leader may be frozen, with its connections open. */
    default boolean isShared() {
        return false;
    }

    /**
     * Returns how many entries may be pending while commits are fast. A log for which each entry is expensive returns a
     * small number. Then more commands share an entry. The sequencer allows more if the other nodes are distant.
     */
    default int maxPending() {
        return Integer.MAX_VALUE;
    }

    /**
     * Completes when the state contains every change that was confirmed before this call, by this or any other server.
     * Fails if this server does not lead any more.
     */
    default CompletionStage<Void> readBarrier() {
        return CompletableFuture.completedFuture(null);
    }

    /**
     * Writes the entries that were appended before, and releases the log. Blocks until this is done. Closing twice is
     * harmless.
     */
    @Override
    void close();
}
