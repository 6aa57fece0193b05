package io.claviger.server.cluster.raft;

import com.alipay.sofa.jraft.entity.LogEntry;
import com.alipay.sofa.jraft.entity.PeerId;
import com.alipay.sofa.jraft.entity.RaftOutter.EntryMeta;
import com.alipay.sofa.jraft.rpc.RpcRequests.AppendEntriesRequest;
import com.alipay.sofa.jraft.rpc.RpcRequests.AppendEntriesResponse;
import com.alipay.sofa.jraft.rpc.RpcRequests.GetFileRequest;
import com.alipay.sofa.jraft.rpc.RpcRequests.InstallSnapshotRequest;
import com.alipay.sofa.jraft.rpc.RpcRequests.RequestVoteRequest;
import com.alipay.sofa.jraft.rpc.RpcRequests.RequestVoteResponse;
import com.alipay.sofa.jraft.storage.FileService;
import com.alipay.sofa.jraft.storage.snapshot.SnapshotReader;
import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.claviger.ServerAddress;
import io.claviger.server.cluster.port.Member;
import io.claviger.server.cluster.port.PeerTransport;
import io.claviger.testkit.internal.FreePorts;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** Plays a candidate or a leader towards one real node. So the test decides the order of all messages. */
final class ScriptedPeer implements PeerTransport.RpcReceiver, AutoCloseable {
    static final Duration PATIENCE = Duration.ofMinutes(1);

    private final Member self;
    private final Member node;
    private final PeerTransport port;

    ScriptedPeer(String name, Member node) throws IOException {
        this.self = new Member(name + "-1", new ServerAddress("127.0.0.1", FreePorts.next()));
        this.node = node;
        port = new PeerTransport(self, null, PATIENCE);
        port.join(TestNode.GROUP.toString());
        port.listen(question -> "", this);
    }

    PeerId id() {
        return PeerRpcFactory.peer(self);
    }

    /** The result says whether the node has voted for this peer, whose log has these entries. */
    CompletableFuture<Boolean> askForVote(long term, List<LogEntry> log) {
        return call(RequestVoteRequest.newBuilder()
                        .setGroupId(JRaftGlobalSettings.GROUP)
                        .setServerId(id().toString())
                        .setPeerId(PeerRpcFactory.peer(node).toString())
                        .setTerm(term)
                        .setLastLogIndex(log.size())
                        .setLastLogTerm(lastTerm(log))
                        .setPreVote(false)
                        .build())
                .thenApply(response -> ((RequestVoteResponse) response).getGranted());
    }

    /** Sends the entries after an index, and calls the whole log committed. The result says whether the node has them. */
    CompletableFuture<Boolean> append(long term, List<LogEntry> log, int after) {
        AppendEntriesRequest.Builder request = AppendEntriesRequest.newBuilder()
                .setGroupId(JRaftGlobalSettings.GROUP)
                .setServerId(id().toString())
                .setPeerId(PeerRpcFactory.peer(node).toString())
                .setTerm(term)
                .setPrevLogIndex(after)
                .setPrevLogTerm(lastTerm(log.subList(0, after)))
                .setCommittedIndex(log.size());
        for (LogEntry entry : log.subList(after, log.size())) {
            ByteString data = ByteString.copyFrom(entry.getData().duplicate());
            EntryMeta.Builder meta = request.addEntriesBuilder()
                    .setTerm(entry.getId().getTerm())
                    .setType(entry.getType())
                    .setDataLen(data.size());
            if (entry.getPeers() != null) {
                entry.getPeers().forEach(peer -> meta.addPeers(peer.toString()));
            }
            request.setData(request.getData().concat(data));
        }
        return call(request.build())
                .thenApply(answer -> answer instanceof AppendEntriesResponse response && response.getSuccess());
    }

    /** Offers a snapshot. The result completes when the node has loaded it, or has given it up. */
    CompletableFuture<Message> install(long term, SnapshotReader snapshot) {
        return call(InstallSnapshotRequest.newBuilder()
                .setGroupId(JRaftGlobalSettings.GROUP)
                .setServerId(id().toString())
                .setPeerId(PeerRpcFactory.peer(node).toString())
                .setTerm(term)
                .setMeta(snapshot.load())
                .setUri(snapshot.generateURIForCopy())
                .build());
    }

    private static long lastTerm(List<LogEntry> log) {
        return log.isEmpty() ? 0 : log.get(log.size() - 1).getId().getTerm();
    }

    private CompletableFuture<Message> call(Message request) {
        CompletableFuture<byte[]> response = new CompletableFuture<>();
        port.call(node, RaftMessageCodec.encode(request, DiskState.READY), PATIENCE.toMillis(), response);
        return response.thenApply(RaftMessageCodec::decode);
    }

    @Override
    public void receive(String peer, byte[] form, Consumer<byte[]> response) {
        if (RaftMessageCodec.decode(form) instanceof GetFileRequest part) {
            response.accept(
                    RaftMessageCodec.encode(FileService.getInstance().handleGetFile(part, null), DiskState.READY));
        }
    }

    @Override
    public void disconnected(String peer) {}

    @Override
    public void close() {
        port.close();
    }
}
