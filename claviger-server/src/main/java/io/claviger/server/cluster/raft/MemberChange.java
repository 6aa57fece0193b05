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

/** A change of members that is under way, as other threads see and stop it. {@link MemberChanger} makes it. Thread-safe. */
public final class MemberChange {
    private final LongSupplier clock;
    private final Supplier<CompletionStage<?>> write;
    private final AtomicReference<@Nullable String> stopReason = new AtomicReference<>();
    private volatile List<Joining> joining = List.of();

    /**
     * A node that gets the data, and is no member yet.
     *
     * @param progress words that follow the name of the node
     */
    public record Joining(Member node, String progress) {}

    /**
     * Creates a change.
     *
     * @param write appends an entry that changes nothing, and completes when a majority has it
     */
    public MemberChange(LongSupplier clock, Supplier<CompletionStage<?>> write) {
        this.clock = clock;
        this.write = write;
    }

    /** Returns a change for a log that has no sequencer yet. */
    static MemberChange withoutWrites() {
        return new MemberChange(System::nanoTime, () -> CompletableFuture.completedFuture(true));
    }

    long nanoTime() {
        return clock.getAsLong();
    }

    CompletableFuture<?> write() {
        return write.get().toCompletableFuture();
    }

    /** Stops the change, unless it is in the log already. The first reason stays. */
    public void stop(String reason) {
        stopReason.compareAndSet(null, reason);
    }

    Optional<String> stopReason() {
        return Optional.ofNullable(stopReason.get());
    }

    public List<Joining> joining() {
        return joining;
    }

    void report(List<Joining> nodes) {
        joining = nodes;
    }
}
