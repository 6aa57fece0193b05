package io.claviger.server.cluster.raft;

import io.claviger.server.cluster.port.Member;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A handle by which other threads observe and stop a change of members that is under way. {@link
 * MemberChangeCoordinator} executes the change. Thread-safe.
 */
public final class MemberChangeHandle {
    private final LongSupplier clock;
    private final Supplier<CompletionStage<?>> appendNoOp;
    private final AtomicReference<@Nullable String> stopReason = new AtomicReference<>();
    private volatile List<JoiningNode> joining = List.of();

    /**
     * A node that is catching up, and is not a member yet.
     *
     * @param progress a phrase to put after the name of the node
     */
    public record JoiningNode(Member node, String progress) {}

    /**
     * Creates a change.
     *
     * @param appendNoOp appends a no-op entry, and completes when it is committed
     */
    public MemberChangeHandle(LongSupplier clock, Supplier<CompletionStage<?>> appendNoOp) {
        this.clock = clock;
        this.appendNoOp = appendNoOp;
    }

    /** Returns a change for a log that has no sequencer yet. */
    static MemberChangeHandle withoutWrites() {
        return new MemberChangeHandle(System::nanoTime, () -> CompletableFuture.completedFuture(true));
    }

    long nanoTime() {
        return clock.getAsLong();
    }

    CompletableFuture<?> appendNoOp() {
        return appendNoOp.get().toCompletableFuture();
    }

    /** Stops the change, unless it is in the log already. The first reason stays. */
    public void stop(String reason) {
        stopReason.compareAndSet(null, reason);
    }

    Optional<String> stopReason() {
        return Optional.ofNullable(stopReason.get());
    }

    public List<JoiningNode> joining() {
        return joining;
    }

    void report(List<JoiningNode> nodes) {
        joining = nodes;
    }
}
