package io.claviger.server.durable;

import io.claviger.engine.LockMachine;
import io.claviger.server.log.ReplicatedLog;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/** A log in memory. The test decides when entries become durable. */
final class MemoryLog implements ReplicatedLog {
    boolean shared;
    final List<byte[]> durable = new ArrayList<>();
    private final ArrayDeque<byte[]> waiting = new ArrayDeque<>();
    private final ArrayDeque<CompletableFuture<Void>> futures = new ArrayDeque<>();
    private @Nullable Replica replica;

    /** Whether entries become durable at once. */
    boolean fast = true;

    /** A read waits for this future. */
    CompletableFuture<Void> barrier = CompletableFuture.completedFuture(null);

    private boolean isCluster;

    /** Returns a log that, like a cluster's, prefers few pending entries, and stamps them when they are appended. */
    static MemoryLog ofCluster() {
        MemoryLog log = new MemoryLog();
        log.isCluster = true;
        return log;
    }

    @Override
    public int maxPending() {
        return isCluster ? 2 : Integer.MAX_VALUE;
    }

    int waiting() {
        return waiting.size();
    }

    Replica replica() {
        if (replica == null) {
            throw new IllegalStateException("not started");
        }
        return replica;
    }

    @Override
    public void start(Replica started) {
        for (int i = 0; i < durable.size(); i++) {
            started.apply(i + 1, durable.get(i));
        }
        replica = started;
    }

    @Override
    public CompletionStage<Void> append(byte[] entry) {
        CompletableFuture<Void> applied = new CompletableFuture<>();
        waiting.add(isCluster ? replica().stamp(entry) : entry);
        futures.add(applied);
        if (fast) {
            write();
        }
        return applied;
    }

    byte[] oldestWaiting() {
        return waiting.element();
    }

    /** Makes all waiting entries durable. */
    void write() {
        while (!waiting.isEmpty()) {
            byte[] entry = isCluster ? waiting.remove() : replica().stamp(waiting.remove());
            durable.add(entry);
            replica().apply(durable.size(), entry);
            futures.remove().complete(null);
        }
    }

    void fail(Throwable failure) {
        waiting.clear();
        while (!futures.isEmpty()) {
            futures.remove().completeExceptionally(failure);
        }
    }

    @Override
    public CompletionStage<Void> readBarrier() {
        return barrier;
    }

    @Override
    public void close() {}

    @Override
    public boolean isShared() {
        return shared;
    }

    /** Returns the first entries of a log that begins with a state. */
    static List<byte[]> beginning(LockMachine machine) {
        List<byte[]> entries = new ArrayList<>();
        LogEntryCodec.InitialStateWriter beginning = new LogEntryCodec.InitialStateWriter(entries::add);
        byte[] snapshot = machine.snapshot();
        beginning.write(snapshot, 0, snapshot.length);
        beginning.finish();
        return entries;
    }
}
