package io.claviger.server.cluster.raft;

import static org.assertj.core.api.Assertions.assertThat;

import com.alipay.sofa.jraft.Status;
import com.alipay.sofa.jraft.rpc.RaftServerService;
import com.alipay.sofa.jraft.rpc.RpcRequestClosure;
import com.alipay.sofa.jraft.rpc.RpcRequests.AppendEntriesRequest;
import com.alipay.sofa.jraft.rpc.RpcRequests.ErrorResponse;
import com.alipay.sofa.jraft.rpc.RpcRequests.TimeoutNowRequest;
import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.claviger.server.ClusterConfig;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** A node whose disk hangs must not collect calls without end. */
class InboundRaftRpcHandlerTest {
    private final List<RpcRequestClosure> unwritten = new ArrayList<>();
    private final List<Runnable> threads = new ArrayList<>();
    private final List<Runnable> waitingForTheVote = new ArrayList<>();
    private boolean isVoting;
    private final List<Message> responses = new ArrayList<>();
    private final RaftServerService node = (RaftServerService) Proxy.newProxyInstance(
            getClass().getClassLoader(), new Class<?>[] {RaftServerService.class}, (proxy, method, arguments) -> {
                unwritten.add((RpcRequestClosure) arguments[1]);
                return null;
            });
    private final InboundRaftRpcHandler calls = new InboundRaftRpcHandler(
            () -> node,
            new PeerContactTracker(() -> 0),
            new ElectionTimeoutPolicy(ClusterConfig.DEFAULT_ELECTION_TIMEOUT, () -> 0),
            () -> DiskState.HANGING,
            this::inOrder,
            threads::add);

    InboundRaftRpcHandlerTest() {
        JRaftGlobalSettings.prepare();
    }

    private void inOrder(Runnable task) {
        if (isVoting) {
            waitingForTheVote.add(task);
        } else {
            task.run();
        }
    }

    @Test
    void theEventLoopNeverCallsJRaft_andALimitedNumberOfHeartbeatsWaitsForAVote() {
        isVoting = true;
        for (int i = 0; i <= InboundRaftRpcHandler.MAX_ORDERED_CALLS; i++) {
            receive(entries(0));
        }
        assertThat(unwritten).isEmpty();
        assertThat(responses).hasSize(1);
        waitingForTheVote.forEach(Runnable::run);
        assertThat(unwritten).hasSize(InboundRaftRpcHandler.MAX_ORDERED_CALLS);
    }

    private void receive(Message request) {
        calls.receive("a-1", RaftMessageCodec.encode(request, DiskState.READY), response -> {
            assertThat(RaftMessageCodec.disk(response)).isEqualTo(DiskState.HANGING);
            responses.add(RaftMessageCodec.decode(response));
        });
    }

    private static Message entries(int bytes) {
        return AppendEntriesRequest.newBuilder()
                .setGroupId("")
                .setServerId("")
                .setPeerId("")
                .setTerm(1)
                .setPrevLogTerm(1)
                .setPrevLogIndex(1)
                .setCommittedIndex(1)
                .setData(ByteString.copyFrom(new byte[bytes]))
                .build();
    }

    @Test
    void entriesAreRefusedWhileTooManyWait_butHeartbeatsAreNot() {
        for (int i = 0; i < 20; i++) {
            receive(entries(1 << 20));
        }
        assertThat(unwritten).hasSize(1 + (int) (InboundRaftRpcHandler.MAX_WAITING_BYTES >> 20));
        assertThat(responses).hasSize(20 - unwritten.size()).hasOnlyElementsOfType(ErrorResponse.class);
        int accepted = unwritten.size();
        receive(entries(0));
        unwritten.get(0).run(Status.OK());
        receive(entries(1 << 20));
        assertThat(unwritten).hasSize(accepted + 2);
    }

    @Test
    void otherCallsGetALimitedNumberOfThreads() {
        Message takeOver = TimeoutNowRequest.newBuilder()
                .setGroupId("")
                .setServerId("")
                .setPeerId("")
                .setTerm(1)
                .build();
        for (int i = 0; i <= InboundRaftRpcHandler.MAX_SLOW_CALLS; i++) {
            receive(takeOver);
        }
        assertThat(responses).hasSize(1);
        threads.remove(0).run();
        receive(takeOver);
        assertThat(threads).hasSize(InboundRaftRpcHandler.MAX_SLOW_CALLS);
    }
}
