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
 * Restarts a stalled replication, in which JRaft sends nothing but heartbeats to a follower that lacks entries.
 * Thread-safe.
 *
 * <p>If a follower's refusal arrives after a snapshot was offered to it, JRaft drops the offer, but waits for its end until
 * another node leads. A lost heartbeat ends such a wait, and a refused one makes JRaft probe for the follower's last
 * entry. So this class reports both in turn. That is safe, because neither acknowledges an entry.
 */
final class ReplicationWatchdog {
    /** 2 s. After a failure, JRaft itself pauses for one heartbeat. */
    static final long STALL_NANOS = 2_000_000_000L;

    private enum HeartbeatResult {
        RESPONSE,
        LOSS,
        REFUSAL
    }

    private final LongSupplier clock;
    private int transfers;
    private boolean isStalled;
    private long stalledSinceNanos;
    private HeartbeatResult last = HeartbeatResult.RESPONSE;

    ReplicationWatchdog(LongSupplier clock) {
        this.clock = clock;
    }

    /**
     * Records a request that is sent to the follower. Returns what to call with its result, instead of JRaft's
     * callback.
     */
    InvokeCallback sent(Message request, InvokeCallback raftCallback) {
        // JRaft's probe for the last entry has empty data, and a heartbeat has none.
        if (request instanceof AppendEntriesRequest call && call.getEntriesCount() == 0 && !call.hasData()) {
            return (response, failure) -> completeHeartbeat(call, response, failure, raftCallback);
        }
        if (!(request instanceof AppendEntriesRequest || request instanceof InstallSnapshotRequest)) {
            return raftCallback;
        }
        countTransfers(1);
        return (response, failure) -> {
            try {
                raftCallback.complete(response, failure);
            } finally {
                countTransfers(-1);
            }
        };
    }

    private synchronized void countTransfers(int delta) {
        transfers += delta;
        isStalled = false;
    }

    private void completeHeartbeat(
            AppendEntriesRequest heartbeat,
            @Nullable Object response,
            @Nullable Throwable failure,
            InvokeCallback raftCallback) {
        if (!(response instanceof AppendEntriesResponse accepted) || !accepted.getSuccess()) {
            raftCallback.complete(response, failure);
            return;
        }
        switch (resultOf(heartbeat)) {
            case RESPONSE -> raftCallback.complete(accepted, null);
            case LOSS -> raftCallback.complete(null, new IOException("the replication has stalled"));
            case REFUSAL ->
                raftCallback.complete(accepted.toBuilder().setSuccess(false).build(), null);
        }
    }

    private synchronized HeartbeatResult resultOf(AppendEntriesRequest heartbeat) {
        // The index is 0 if the leader's log begins after the follower's last entry.
        boolean lacksEntries = heartbeat.getPrevLogIndex() < Math.max(1, heartbeat.getCommittedIndex());
        long now = clock.getAsLong();
        if (!isStalled) {
            stalledSinceNanos = now;
        }
        isStalled = lacksEntries && transfers == 0;
        if (isStalled && now - stalledSinceNanos >= STALL_NANOS) {
            last = last == HeartbeatResult.LOSS ? HeartbeatResult.REFUSAL : HeartbeatResult.LOSS;
        } else {
            last = HeartbeatResult.RESPONSE;
        }
        return last;
    }
}
