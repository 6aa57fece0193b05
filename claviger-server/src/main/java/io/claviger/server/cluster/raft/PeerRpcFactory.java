package io.claviger.server.cluster.raft;

import com.alipay.sofa.jraft.ReplicatorGroup;
import com.alipay.sofa.jraft.entity.PeerId;
import com.alipay.sofa.jraft.error.RemotingException;
import com.alipay.sofa.jraft.option.NodeOptions;
import com.alipay.sofa.jraft.option.RpcOptions;
import com.alipay.sofa.jraft.rpc.InvokeCallback;
import com.alipay.sofa.jraft.rpc.InvokeContext;
import com.alipay.sofa.jraft.rpc.RaftRpcFactory;
import com.alipay.sofa.jraft.rpc.RpcClient;
import com.alipay.sofa.jraft.rpc.RpcServer;
import com.alipay.sofa.jraft.util.Endpoint;
import com.alipay.sofa.jraft.util.SPI;
import com.google.protobuf.Message;
import io.claviger.ServerAddress;
import io.claviger.server.cluster.port.Member;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Makes JRaft send its calls over the {@link PeerTransport}. JRaft finds this class as a service. */
@SPI(priority = 1)
public final class PeerRpcFactory implements RaftRpcFactory {
    /** JRaft has one factory for all nodes of a process. So each node supplies its own sender in its options. */
    static final class RpcNodeOptions extends NodeOptions {
        final OutboundRaftRpcSender sender;

        RpcNodeOptions(OutboundRaftRpcSender sender) {
            this.sender = sender;
        }
    }

    /** Creates the factory. JRaft calls this constructor. */
    public PeerRpcFactory() {}

    /**
     * Returns JRaft's name of a member. It consists of a host and a port, and is split at colons. The id is a part of the
     * host, so that a node with a new disk is a new member.
     */
    static PeerId peer(Member member) {
        ServerAddress address = member.address();
        return new PeerId(member.peer() + "@" + address.host().replace(':', '~'), address.port());
    }

    /** Reverses {@link #peer}. */
    static Member member(Endpoint endpoint) {
        String[] parts = endpoint.getIp().split("@", 2);
        return new Member(parts[0], new ServerAddress(parts[1].replace('~', ':'), endpoint.getPort()));
    }

    @Override
    public void registerProtobufSerializer(String type, Object... arguments) {}

    @Override
    public RpcServer createRpcServer(Endpoint endpoint, ConfigHelper<RpcServer> helper) {
        throw new UnsupportedOperationException("PeerTransport is the server");
    }

    @Override
    public RpcClient createRpcClient(ConfigHelper<RpcClient> helper) {
        return new PeerRpcClient();
    }

    private static final class PeerRpcClient implements RpcClient {
        private @Nullable OutboundRaftRpcSender sender;

        @Override
        public boolean init(RpcOptions options) {
            sender = ((RpcNodeOptions) options).sender;
            return true;
        }

        /** Always true. Otherwise JRaft would connect and wait for a ping while it holds the lock of the node. */
        @Override
        public boolean checkConnection(Endpoint endpoint) {
            return true;
        }

        @Override
        public boolean checkConnection(Endpoint endpoint, boolean create) {
            return true;
        }

        @Override
        public void invokeAsync(
                Endpoint to, Object request, InvokeContext context, InvokeCallback callback, long millis)
                throws RemotingException {
            Objects.requireNonNull(sender).call(member(to), (Message) request, callback, millis);
        }

        @Override
        public Object invokeSync(Endpoint to, Object request, InvokeContext context, long millis) {
            throw new UnsupportedOperationException("JRaft waits only for pings");
        }

        @Override
        public void closeConnection(Endpoint endpoint) {}

        @Override
        public void registerConnectEventListener(ReplicatorGroup group) {}

        @Override
        public void shutdown() {}
    }
}
