package io.claviger.server.grpc;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.server.limits.Backlog;
import io.claviger.wire.NativeProtocol;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.util.concurrent.ImmediateEventExecutor;
import io.netty.util.concurrent.MockTicker;
import io.netty.util.concurrent.Ticker;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class ProtocolDetectorTest {
    private static final int FIRST_BYTE_OF_HTTP2 = 'P';

    private final List<String> started = new ArrayList<>();
    private final ChannelGroup outsideGrpc = new DefaultChannelGroup(ImmediateEventExecutor.INSTANCE);
    private final ProtocolDetector choice = new ProtocolDetector(outsideGrpc, connection -> started.add("native"));
    private final MockTicker time = Ticker.newMockTicker();
    private final EmbeddedChannel channel =
            EmbeddedChannel.builder().register(false).ticker(time).build();

    @BeforeEach
    void connect() throws Exception {
        channel.pipeline().addLast(choice, new Http2FrameLimiter(new Backlog()), new ChannelInitializer<Channel>() {
            @Override
            protected void initChannel(Channel connection) {
                started.add("gRPC");
            }
        });
        channel.register();
    }

    private void send(int first) {
        channel.writeInbound(Unpooled.wrappedBuffer(new byte[] {(byte) first}));
        assertThat(channel.<ByteBuf>readInbound().readUnsignedByte()).isEqualTo((short) first);
    }

    private void pass(long seconds) {
        time.advance(seconds, TimeUnit.SECONDS);
        channel.runPendingTasks();
    }

    @Test
    void aSilentConnectionStartsNoProtocol_andIsClosed() {
        channel.writeInbound(Unpooled.EMPTY_BUFFER);
        pass(GrpcLimits.HANDSHAKE_SECONDS - 1);
        assertThat(outsideGrpc.contains(channel)).isTrue();
        pass(1);
        assertThat(channel.isOpen()).isFalse();
        assertThat(started).isEmpty();
    }

    @Test
    void aLateFirstByteDoesNotExtendTheHandshakeOfGrpc() {
        pass(GrpcLimits.HANDSHAKE_SECONDS - 1);
        send(FIRST_BYTE_OF_HTTP2);
        pass(1);
        assertThat(channel.isOpen()).isFalse();
    }

    @Test
    void aConnectionOfGrpcStaysAfterItsHandshake() {
        send(FIRST_BYTE_OF_HTTP2);
        send(NativeProtocol.FIRST_BYTE);
        choice.endHandshake();
        pass(GrpcLimits.HANDSHAKE_SECONDS);
        assertThat(started).containsExactly("gRPC");
        assertThat(channel.isOpen()).isTrue();
        assertThat(outsideGrpc.contains(channel)).isFalse();
    }

    @Test
    void aNativeConnectionStays_andIsClosedWithTheFront() {
        send(NativeProtocol.FIRST_BYTE);
        pass(GrpcLimits.HANDSHAKE_SECONDS);
        assertThat(started).containsExactly("native");
        assertThat(channel.isOpen()).isTrue();
        assertThat(outsideGrpc.contains(channel)).isTrue();
    }
}
