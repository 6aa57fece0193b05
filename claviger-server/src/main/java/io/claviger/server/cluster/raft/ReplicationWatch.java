package io.claviger.server.cluster.raft;

import com.alipay.sofa.jraft.rpc.InvokeCallback;
import com.alipay.sofa.jraft.rpc.RpcRequests.AppendEntriesRequest;
import com.alipay.sofa.jraft.rpc.RpcRequests.AppendEntriesResponse;
import com.alipay.sofa.jraft.rpc.RpcRequests.InstallSnapshotRequest;
import com.google.protobuf.Message;
import java.io.IOException;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Wakes JRaft if it sends nothing but heartbeats to a follower that lacks entries. Thread-safe.
 *
 * <p>If a follower's refusal arrives after a snapshot was offered to it, JRaft drops the offer, but waits for its end until
 * another node leads. A lost heartbeat ends such a wait, and a refused one makes JRaft ask for the follower's last entry. So
 * this class reports both in turn. That is safe, because neither confirms anything.
 */
final class ReplicationWatch {
    /** 2 s. After a failure, JRaft itself pauses for one heartbeat. */
    static final long STALL_NANOS = 2_000_000_000L;

    private enum Report {
        ANSWER,
        LOSS,
        REFUSAL
    }

    private final LongSupplier clock;
    private int transfers;
    private boolean isNeglected;
    private long neglectedNanos;
    private Report last = Report.ANSWER;

    ReplicationWatch(LongSupplier clock) {
        this.clock = clock;
    }

    /** Notes a request that is sent to the follower. Returns what to call with its result, in place of JRaft's callback. */
    InvokeCallback sent(Message request, InvokeCallback raft) {
        // JRaft's question for the last entry has empty data, and a heartbeat has none.
        if (request instanceof AppendEntriesRequest call && call.getEntriesCount() == 0 && !call.hasData()) {
            return (answer, failure) -> pass(call, answer, failure, raft);
        }
        if (!(request instanceof AppendEntriesRequest || request instanceof InstallSnapshotRequest)) {
            return raft;
        }
        countTransfers(1);
        return (answer, failure) -> {
            try {
                raft.complete(answer, failure);
            } finally {
                countTransfers(-1);
            }
        };
    }

    private synchronized void countTransfers(int more) {
        transfers += more;
        isNeglected = false;
    }

    private void pass(
            AppendEntriesRequest heartbeat, @Nullable Object answer, @Nullable Throwable failure, InvokeCallback raft) {
        if (!(answer instanceof AppendEntriesResponse accepted) || !accepted.getSuccess()) {
            raft.complete(answer, failure);
            return;
        }
        switch (reportOf(heartbeat)) {
            case ANSWER -> raft.complete(accepted, null);
            case LOSS -> raft.complete(null, new IOException("the replication has stalled"));
            case REFUSAL -> raft.complete(accepted.toBuilder().setSuccess(false).build(), null);
        }
    }

    private synchronized Report reportOf(AppendEntriesRequest heartbeat) {
        // The index is 0 if the leader's log begins after the follower's last entry.
        boolean lacksEntries = heartbeat.getPrevLogIndex() < Math.max(1, heartbeat.getCommittedIndex());
        long now = clock.getAsLong();
        if (!isNeglected) {
            neglectedNanos = now;
        }
        isNeglected = lacksEntries && transfers == 0;
        if (isNeglected && now - neglectedNanos >= STALL_NANOS) {
            last = last == Report.LOSS ? Report.REFUSAL : Report.LOSS;
        } else {
            last = Report.ANSWER;
        }
        return last;
    }
}
