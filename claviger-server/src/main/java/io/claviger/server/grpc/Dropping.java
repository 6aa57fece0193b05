package io.claviger.server.grpc;

import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.Http2ConnectionHandler;

/** Ends connections against the client's will. After {@link Channel#close()}, gRPC would wait for all pending calls. */
// Netty's futures need no check: a failed operation closes the channel.
@SuppressWarnings("FutureReturnValueIgnored")
final class Dropping {
    private Dropping() {}

    /** Closes a connection, and so cancels its calls. Any thread may call this. */
    static void drop(Channel channel) {
        if (!channel.eventLoop().inEventLoop()) {
            channel.eventLoop().execute(() -> drop(channel));
            return;
        }
        ChannelHandlerContext http = channel.pipeline().context(Http2ConnectionHandler.class);
        if (http == null) {
            channel.close();
        } else {
            http.close();
        }
    }
}
