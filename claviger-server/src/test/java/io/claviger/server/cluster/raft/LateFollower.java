package io.claviger.server.cluster.raft;

import com.alipay.sofa.jraft.rpc.RpcRequests.AppendEntriesRequest;
import com.alipay.sofa.jraft.rpc.RpcRequests.AppendEntriesResponse;
import com.alipay.sofa.jraft.rpc.RpcRequests.InstallSnapshotRequest;
import com.google.protobuf.Message;
import io.claviger.server.cluster.port.PeerTransport;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/**
 * Answers like a follower that was paused while the leader shortened its log. It refuses a heartbeat, and then, once a snapshot
 * has been offered, an earlier question for its last entry.
 */
final class LateFollower implements PeerTransport.RpcReceiver {
    /** Whether the leader has read both refusals. */
    volatile boolean isDone;

    private final List<Runnable> refusals = new ArrayList<>();
    private boolean hasOffer;
    private int laterHeartbeats;

    @Override
    public void receive(String peer, byte[] form, Consumer<byte[]> response) {
        Message request = RaftMessageCodec.decode(form);
        if (request instanceof InstallSnapshotRequest) {
            hasOffer = true;
            refusals.forEach(Runnable::run);
        } else if (request instanceof AppendEntriesRequest call && call.hasData()) {
            refusals.add(() -> response.accept(answerTo(call, false)));
        } else if (request instanceof AppendEntriesRequest heartbeat) {
            response.accept(answerTo(heartbeat, hasOffer || heartbeat.getPrevLogIndex() > 0));
            isDone = hasOffer && ++laterHeartbeats > 2;
        }
    }

    @Override
    public void disconnected(String peer) {}

    private static byte[] answerTo(AppendEntriesRequest call, boolean isAccepted) {
        Message response = AppendEntriesResponse.newBuilder()
                .setTerm(call.getTerm())
                .setSuccess(isAccepted)
                .setLastLogIndex(1)
                .build();
        return RaftMessageCodec.encode(response, DiskState.FULL);
    }
}
