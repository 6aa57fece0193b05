package io.claviger.server.grpc;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.server.limits.Backlog;
import io.claviger.server.limits.Backlogs;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2ConnectionHandlerBuilder;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameAdapter;
import io.netty.handler.codec.http2.Http2Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests that the calls of a gRPC connection count in the {@link Backlog}. */
class Http2FrameLimiterTest {
    private static final String LOCK = "/ldlm.LDLM/Lock";

    private static final int LIMIT_BYTES = 1_000_000;

    /** Room for ten calls without messages. */
    private static final int ROOM_BYTES = 11 * Http2FrameLimiter.CALL_BYTES;

    private final Backlog backlog = Backlogs.limitedTo(LIMIT_BYTES);
    private final Http2ConnectionHandler http = new Http2ConnectionHandlerBuilder()
            .server(true)
            .frameListener(new Http2FrameAdapter())
            .gracefulShutdownTimeoutMillis(-1) // As gRPC, wait for pending calls without a limit.
            .build();
    private final EmbeddedChannel channel = new EmbeddedChannel(new Http2FrameLimiter(backlog), http);
    private final ChannelHandlerContext context = channel.pipeline().context(http);
    private boolean isOverLimit;
    private int nextStream = 1;

    @BeforeEach
    void fillTheBacklog() {
        backlog.of(null, () -> isOverLimit = true).set(backlog.limitBytes() - ROOM_BYTES);
        channel.writeInbound(Unpooled.EMPTY_BUFFER);
    }

    @AfterEach
    void close() {
        context.close();
        channel.finishAndReleaseAll();
    }

    private Http2Stream call(String path) throws Http2Exception {
        Http2Stream call = http.connection().remote().createStream(nextStream, false);
        nextStream += 2;
        http.decoder()
                .frameListener()
                .onHeadersRead(
                        context, call.id(), new DefaultHttp2Headers().path(path), 0, (short) 16, false, 0, false);
        return call;
    }

    private void send(Http2Stream call, int bytes) throws Http2Exception {
        http.decoder().frameListener().onDataRead(context, call.id(), Unpooled.wrappedBuffer(new byte[bytes]), 0, true);
    }

    @Test
    void pendingCallsCount() throws Http2Exception {
        for (int i = 0; i < 10; i++) {
            call(LOCK);
        }
        assertThat(isOverLimit).isFalse();
        call(LOCK);
        assertThat(isOverLimit).isTrue();
    }

    @Test
    void aMessageCountsTwice() throws Http2Exception {
        send(call(LOCK), ROOM_BYTES / 2);
        assertThat(isOverLimit).isTrue();
    }

    @Test
    void aCallOfReflectionCountsWithItsAnswers() throws Http2Exception {
        call("/grpc.reflection.v1.ServerReflection/ServerReflectionInfo");
        assertThat(isOverLimit).isTrue();
    }

    @Test
    void theLargestConnectionIsClosed_althoughItsCallIsPending() throws Http2Exception {
        // These smaller connections replace the one that fills the backlog.
        for (int i = 0; i < 100; i++) {
            backlog.of(null, () -> {}).set(LIMIT_BYTES / 100);
        }
        send(call(LOCK), LIMIT_BYTES / 10);
        assertThat(channel.isOpen()).isFalse();
    }

    @Test
    void endedCallsDoNotCount() throws Http2Exception {
        for (int i = 0; i < 100; i++) {
            Http2Stream call = call(LOCK);
            send(call, ROOM_BYTES / 4);
            call.close();
        }
        assertThat(isOverLimit).isFalse();
    }
}
