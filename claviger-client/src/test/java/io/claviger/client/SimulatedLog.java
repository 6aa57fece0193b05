package io.claviger.client;

import io.claviger.server.log.ReplicatedLog;
import io.claviger.spi.TimeSource;
import io.claviger.test.VirtualTime;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/** The log of a server in virtual time. Its disk may be slow. The disk's contents outlive the process. */
final class SimulatedLog implements ReplicatedLog {
    /** The contents of the disk. */
    static final class Files {
        private final List<byte[]> entries = new ArrayList<>();
        private byte @Nullable [] snapshot;
        private int snapshotIndex;

        private long writeNanos;
        private boolean full;

        /** Whether another node of a cluster has taken over. */
        boolean shared;

        int size() {
            return entries.size();
        }

        /** Stores the state after the last entry. The next start reads only the entries after it. */
        void storeSnapshot(byte[] state) {
            snapshot = state;
            snapshotIndex = entries.size();
        }
    }

    private static final class Waiting {
        final byte[] entry;
        final CompletableFuture<Void> applied = new CompletableFuture<>();

        Waiting(byte[] entry) {
            this.entry = entry;
        }
    }

    private final Files files;
    private final VirtualTime time;
    private final Executor loop;
    private final ArrayDeque<Waiting> waiting = new ArrayDeque<>();
    private byte @Nullable [] underWay;
    private @Nullable Replica replica;
    private TimeSource.@Nullable Timer timer;
    private boolean killed;

    SimulatedLog(Files files, VirtualTime time, Executor loop) {
        this.files = files;
        this.time = time;
        this.loop = loop;
    }

    @Override
    public void start(Replica state) throws IOException {
        if (files.snapshot != null) {
            state.restore(files.snapshotIndex, ByteBuffer.wrap(files.snapshot));
        }
        for (int i = files.snapshotIndex; i < files.entries.size(); i++) {
            state.apply(i + 1, files.entries.get(i));
        }
        replica = state;
        state.diskFull(files.full);
    }

    @Override
    public CompletionStage<Void> append(byte[] entry) {
        Waiting next = new Waiting(entry);
        waiting.add(next);
        if (underWay == null) {
            write();
        }
        return next.applied;
    }

    /** Writes an entry. Its machine time is the time at which the write starts. */
    private void write() {
        byte[] entry = live().stamp(waiting.element().entry);
        underWay = entry;
        if (files.writeNanos == 0) {
            written(entry);
        } else {
            timer = time.schedule(() -> loop.execute(() -> written(entry)), files.writeNanos);
        }
    }

    /** Sets the time that each entry takes. With 0, the current write also ends at once. */
    void setWriteNanos(long nanos) {
        files.writeNanos = nanos;
        byte[] entry = underWay;
        if (nanos == 0 && entry != null && timer != null) {
            timer.cancel();
            timer = null;
            loop.execute(() -> written(entry));
        }
    }

    private void written(byte[] entry) {
        if (killed) {
            return;
        }
        underWay = null;
        timer = null;
        files.entries.add(entry);
        live().apply(files.entries.size(), entry);
        waiting.remove().applied.complete(null);
        if (!waiting.isEmpty()) {
            write();
        }
    }

    /** Ends the process. The entry that is being written may be on the disk, although its client got no answer. */
    void kill(boolean keepUnanswered) {
        killed = true;
        if (underWay != null && keepUnanswered) {
            files.entries.add(underWay);
        }
    }

    private Replica live() {
        Replica started = replica;
        if (started == null) {
            throw new IllegalStateException("not started");
        }
        return started;
    }

    @Override
    public boolean isShared() {
        return files.shared;
    }

    @Override
    public void close() {
        killed = true;
    }

    /** Reports that the disk is full, or has space again. It stays so over a restart. */
    void setFull(boolean full) {
        files.full = full;
        live().diskFull(full);
    }
}
