package io.claviger.cli.ldlm;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.fixtures.server.TestServer;
import io.claviger.protocol.ldlm.LDLMGrpc;
import io.claviger.protocol.ldlm.TryLockRequest;
import io.claviger.server.SocketConfig;
import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import java.nio.file.Path;

/** A server with a lock whose name contains a line end. A client of LDLM holds the lock. */
final class LineEndHolder implements AutoCloseable {
    static final String NAME = "two\nlines \"\u00fc\" \ud83d\udd11";

    private final Path socket;
    private final TestServer server;
    private final ManagedChannel channel;

    LineEndHolder(Path socket) throws Exception {
        this.socket = socket;
        server = TestServer.builder()
                .withoutText()
                .grpc()
                .config(config -> config.socket(new SocketConfig(socket, true)))
                .start();
        channel = NettyChannelBuilder.forAddress(server.grpc()).usePlaintext().build();
        assertThat(LDLMGrpc.newBlockingStub(channel)
                        .tryLock(TryLockRequest.newBuilder().setName(NAME).build())
                        .getLocked())
                .isTrue();
    }

    Path socket() {
        return socket;
    }

    @Override
    public void close() {
        channel.shutdownNow();
        server.close();
    }
}
