package io.claviger.server.cluster.raft;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.alipay.sofa.jraft.error.RemotingException;
import com.alipay.sofa.jraft.rpc.RpcRequests.ReadIndexRequest;
import com.google.protobuf.Message;
import io.claviger.ServerAddress;
import io.claviger.server.ClusterConfig;
import io.claviger.server.cluster.port.Member;
import io.claviger.server.cluster.port.PeerTransport;
import io.claviger.testkit.internal.FreePorts;
import org.junit.jupiter.api.Test;

class OutboundRaftRpcSenderTest {
    @Test
    void aReadIsNotPassedOnToAnotherLeader() {
        Member self = new Member("a-1", new ServerAddress("127.0.0.1", FreePorts.next()));
        PeerTransport port = new PeerTransport(self, null, ClusterConfig.DEFAULT_ELECTION_TIMEOUT);
        OutboundRaftRpcSender calls = new OutboundRaftRpcSender(
                port, new PeerContactTracker(() -> 0), () -> DiskState.READY, (to, call) -> true);
        JRaftGlobalSettings.prepare();
        // Loading the journal silences the warnings of protobuf.
        var unused = new RaftJournalIndex();
        Message read =
                ReadIndexRequest.newBuilder().setGroupId("").setServerId("").build();
        try {
            assertThatThrownBy(() -> calls.call(self, read, (response, failure) -> {}, 1))
                    .isInstanceOf(RemotingException.class)
                    .hasMessage("the request is not sent");
        } finally {
            port.close();
        }
    }
}
