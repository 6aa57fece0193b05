package io.claviger.server.cluster.raft;

import com.alipay.sofa.jraft.entity.RaftOutter.EntryMeta;
import com.alipay.sofa.jraft.rpc.RpcRequests.AppendEntriesRequest;
import java.util.List;

/**
 * Removes the entries from a leader's call that this node has applied already.
 *
 * <p>JRaft confirms such entries without storing them, but only if it still has the entry before them. After a snapshot it
 * has not, and refuses the call. A leader that did not send that snapshot then tries ever earlier entries, and the node never
 * catches up. JRaft decides on the shortened call as on any other.
 */
final class AppliedEntries {
    private AppliedEntries() {}

    /** Returns the call without the entries up to an index, which must be greater than that of its previous entry. */
    static AppendEntriesRequest without(AppendEntriesRequest call, long applied) {
        long known = applied - call.getPrevLogIndex();
        AppendEntriesRequest.Builder rest = call.toBuilder().clearEntries();
        if (known >= call.getEntriesCount()) {
            // The form of a heartbeat during a download: JRaft checks only the term and the leader.
            return rest.clearData().setPrevLogIndex(0).setPrevLogTerm(0).build();
        }
        List<EntryMeta> dropped = call.getEntriesList().subList(0, (int) known);
        long droppedBytes = dropped.stream().mapToLong(EntryMeta::getDataLen).sum();
        return rest.addAllEntries(call.getEntriesList().subList(dropped.size(), call.getEntriesCount()))
                .setData(call.getData().substring((int) droppedBytes))
                .setPrevLogIndex(applied)
                .setPrevLogTerm(dropped.get(dropped.size() - 1).getTerm())
                .build();
    }
}
