package io.claviger.server.grpc;

import io.claviger.server.limits.Backlog;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.codec.http2.Http2Connection;
import io.netty.handler.codec.http2.Http2ConnectionAdapter;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameListener;
import io.netty.handler.codec.http2.Http2FrameListenerDecorator;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2Stream;
import io.netty.util.AsciiString;
import java.util.Map;

/**
 * Limits the resources that the pending calls of a connection use. Ends connections that send too many empty frames,
 * and counts the memory of calls. A response is at most as long as its request, so this also limits responses that the
 * client does not read.
 */
final class Http2FrameLimiter extends ChannelInboundHandlerAdapter {
    /** How many empty frames in a row are allowed. A gRPC client sends an empty frame only to end a call. */
    static final int MAX_EMPTY_FRAMES = 16;

    /** The approximate memory of a call without its headers and its message. */
    static final int CALL_BYTES = 2 * 1024;

    private static final int HEADER_BYTES = 64;

    /**
     * The memory of a call of the reflection service. It has long responses, of which gRPC buffers 32 KiB and one more.
     */
    private static final int REFLECTION_BYTES = 64 * 1024;

    private final Backlog backlog;

    Http2FrameLimiter(Backlog backlog) {
        this.backlog = backlog;
    }

    /** Installs the counter with the first data, because the HTTP/2 handler exists only then. */
    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        Http2ConnectionHandler http = context.pipeline().get(Http2ConnectionHandler.class);
        if (http != null && http.decoder().frameListener() != null) {
            CallMemoryCounter counter = new CallMemoryCounter(
                    http.decoder().frameListener(), http.connection(), backlog.of(context.channel()));
            http.decoder().frameListener(counter);
            http.connection().addListener(counter.streamEndListener());
            context.pipeline().remove(this);
        }
        context.fireChannelRead(message);
    }

    private static final class CallMemoryCounter extends Http2FrameListenerDecorator {
        private final Http2Connection connection;
        private final Http2Connection.PropertyKey bytesOfCall;
        private final Backlog.ConnectionUsage bytes;
        private long totalBytes;
        private int emptyFrames;

        CallMemoryCounter(Http2FrameListener listener, Http2Connection connection, Backlog.ConnectionUsage bytes) {
            super(listener);
            this.connection = connection;
            this.bytesOfCall = connection.newKey();
            this.bytes = bytes;
        }

        @Override
        public int onDataRead(ChannelHandlerContext context, int stream, ByteBuf data, int padding, boolean last)
                throws Http2Exception {
            emptyFrames = data.isReadable() || last ? 0 : emptyFrames + 1;
            if (emptyFrames > MAX_EMPTY_FRAMES) {
                throw Http2Exception.connectionError(Http2Error.ENHANCE_YOUR_CALM, "too many empty frames");
            }
            // A byte of UTF-8 may take two bytes in a string.
            add(connection.stream(stream), 2 * data.readableBytes());
            return super.onDataRead(context, stream, data, padding, last);
        }

        @Override
        public void onHeadersRead(
                ChannelHandlerContext context,
                int stream,
                Http2Headers headers,
                int dependency,
                short weight,
                boolean exclusive,
                int padding,
                boolean last)
                throws Http2Exception {
            add(connection.stream(stream), bytesOf(headers));
            super.onHeadersRead(context, stream, headers, dependency, weight, exclusive, padding, last);
        }

        private static int bytesOf(Http2Headers headers) {
            int bytes = AsciiString.contains(headers.path(), "ServerReflection") ? REFLECTION_BYTES : CALL_BYTES;
            for (Map.Entry<CharSequence, CharSequence> header : headers) {
                bytes += HEADER_BYTES
                        + header.getKey().length()
                        + header.getValue().length();
            }
            return bytes;
        }

        private void add(Http2Stream call, int more) {
            Integer before = call.getProperty(bytesOfCall);
            call.setProperty(bytesOfCall, more + (before == null ? 0 : before));
            totalBytes += more;
            bytes.set(totalBytes);
        }

        Http2ConnectionAdapter streamEndListener() {
            return new Http2ConnectionAdapter() {
                @Override
                public void onStreamClosed(Http2Stream call) {
                    Integer callBytes = call.getProperty(bytesOfCall);
                    if (callBytes != null) {
                        totalBytes -= callBytes;
                        bytes.set(totalBytes);
                    }
                }
            };
        }
    }
}
