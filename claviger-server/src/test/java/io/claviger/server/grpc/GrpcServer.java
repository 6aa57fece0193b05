package io.claviger.server.grpc;

import io.claviger.fixtures.server.TestConnection;
import io.claviger.server.ClavigerServer;
import io.claviger.server.LateAnswers;
import io.claviger.server.ServerConfig;
import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A server with a gRPC front on a free port, and channels to it. */
final class GrpcServer implements AutoCloseable {
    private final ClavigerServer server;
    private final List<ManagedChannel> channels = new ArrayList<>();
    private @Nullable TestConnection admin;

    GrpcServer(ServerConfig.Builder config) {
        this(LateAnswers.start(config.textPort(0).grpcPort(0).build()));
    }

    /**
     * Wraps a running server.
     *
     * @param server has a text front and a gRPC front
     */
    GrpcServer(ClavigerServer server) {
        this.server = server;
    }

    InetSocketAddress address() {
        return server.fronts().get(1).address();
    }

    /** Returns the address for clients of the native protocol. */
    InetSocketAddress nativeAddress() {
        return server.fronts().get(0).address();
    }

    ManagedChannel channel() {
        ManagedChannel channel =
                NettyChannelBuilder.forAddress(address()).usePlaintext().build();
        channels.add(channel);
        return channel;
    }

    TestConnection admin() {
        TestConnection known = admin;
        if (known == null) {
            known = TestConnection.administer(nativeAddress(), "");
            admin = known;
        }
        return known;
    }

    void stop() {
        server.close();
    }

    @Override
    public void close() {
        channels.forEach(ManagedChannel::shutdownNow);
        server.close();
    }
}
