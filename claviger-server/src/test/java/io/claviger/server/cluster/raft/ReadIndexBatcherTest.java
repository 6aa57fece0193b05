package io.claviger.server.cluster.raft;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.RejectedExecutionException;
import org.junit.jupiter.api.Test;

class ReadIndexBatcherTest {
    private final List<CompletableFuture<Void>> checks = new ArrayList<>();
    private final ReadIndexBatcher barriers = new ReadIndexBatcher(() -> {
        checks.add(new CompletableFuture<>());
        return checks.get(checks.size() - 1);
    });

    @Test
    void aReadNeverUsesACheckThatBeganBeforeIt_andWaitingReadsShareOne() {
        CompletionStage<Void> first = barriers.next();
        CompletionStage<Void> second = barriers.next();
        CompletionStage<Void> third = barriers.next();
        checks.get(0).complete(null);
        assertThat(first).isCompleted();
        assertThat(second).isNotDone();
        checks.get(1).completeExceptionally(new RejectedExecutionException());
        assertThat(second).isCompletedExceptionally();
        assertThat(third).isCompletedExceptionally();
        assertThat(checks).hasSize(2);
        assertThat(barriers.next()).isNotDone();
        assertThat(checks).hasSize(3);
    }
}
