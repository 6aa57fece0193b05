package io.claviger.server.cluster.raft;

import com.alipay.sofa.jraft.entity.RaftOutter.EntryMeta;
import com.alipay.sofa.jraft.rpc.RpcRequests.AppendEntriesRequest;
import java.util.List;

/**
 * Removes the entries that this node has already applied from a leader's AppendEntries request.
 *
 * <p>JRaft acknowledges such entries without storing them, but only if it still has the entry before them. After a
 * snapshot it has not, and refuses the request. A leader that did not send that snapshot then tries ever earlier
 * entries, and the node never catches up. JRaft decides on the shortened request as on any other.
 */
final class AppliedEntryTrimmer {
    private AppliedEntryTrimmer() {}

    /**
     * Returns the request without the entries up to an index, which must be greater than that of its previous entry.
     */
    static AppendEntriesRequest trim(AppendEntriesRequest request, long applied) {
        long known = applied - request.getPrevLogIndex();
        AppendEntriesRequest.Builder rest = request.toBuilder().clearEntries();
        if (known >= request.getEntriesCount()) {
            // The form of a heartbeat during a download: JRaft checks only the term and the leader.
            return rest.clearData().setPrevLogIndex(0).setPrevLogTerm(0).build();
        }
        List<EntryMeta> dropped = request.getEntriesList().subList(0, (int) known);
        long droppedBytes = dropped.stream().mapToLong(EntryMeta::getDataLen).sum();
        return rest.addAllEntries(request.getEntriesList().subList(dropped.size(), request.getEntriesCount()))
                .setData(request.getData().substring((int) droppedBytes))
                .setPrevLogIndex(applied)
                .setPrevLogTerm(dropped.get(dropped.size() - 1).getTerm())
                .build();
    }
}
