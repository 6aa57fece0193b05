package io.claviger.server.cluster.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.alipay.sofa.jraft.Status;
import com.alipay.sofa.jraft.entity.Task;
import com.alipay.sofa.jraft.error.RaftError;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/** Plays JRaft, which may refuse any entry. */
class PendingEntriesTest {
    private final AtomicInteger refusals = new AtomicInteger();
    private final PendingEntries pending = new PendingEntries(refusals::incrementAndGet);
    private final List<Task> tasks = new ArrayList<>();

    private CompletableFuture<Void> append() {
        return pending.append(new byte[1], tasks::add).toCompletableFuture();
    }

    /** Returns whether the sequencer gets the entry. */
    private boolean confirm(int task) {
        boolean isOwn = pending.takeIfNext(tasks.get(task).getDone());
        tasks.get(task).getDone().run(Status.OK());
        return isOwn;
    }

    private void refuse(int task) {
        tasks.get(task).getDone().run(new Status(RaftError.EBUSY, "busy"));
    }

    @Test
    void S12_afterARefusedEntry_theSequencerGetsNoLaterOne() {
        CompletableFuture<Void> first = append();
        CompletableFuture<Void> second = append();
        append();
        append();
        assertThat(confirm(0)).isTrue();
        // The refusal comes on another thread, so it may be late.
        assertThat(confirm(2)).isFalse();
        refuse(1);
        refuse(3);
        assertThat(first).isCompleted();
        assertThatThrownBy(second::join).hasCauseInstanceOf(RejectedExecutionException.class);
        assertThat(refusals).hasValue(1);

        pending.settle();
        append();
        append();
        assertThat(confirm(4)).isTrue();
        refuse(5);
        assertThat(refusals).hasValue(2);
    }

    @Test
    void anEntryOfAnotherLeaderIsNotTheSequencers() {
        append();
        assertThat(pending.takeIfNext(null)).isFalse();
    }

    @Test
    void aClosedLogRefusesEntries() {
        CompletionStage<Void> result = pending.append(new byte[1], task -> {
            throw new IllegalStateException("Node is shutting down");
        });
        assertThatThrownBy(result.toCompletableFuture()::join).hasCauseInstanceOf(RejectedExecutionException.class);
        pending.settle();
    }
}
