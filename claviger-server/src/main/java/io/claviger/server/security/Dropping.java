package io.claviger.server.security;

import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;

/**
 * Ends connections without waiting for the client. After {@link Channel#close()}, gRPC would wait for all pending
 * calls, and TLS for the client to read.
 */
// Netty's futures need no check: a failed operation closes the channel.
@SuppressWarnings("FutureReturnValueIgnored")
public final class Dropping {
    private Dropping() {}

    /** Closes a connection past all its handlers. Any thread may call this. */
    public static void drop(Channel channel) {
        ChannelHandlerContext first = channel.pipeline().firstContext();
        if (first == null) {
            channel.close();
        } else {
            first.close();
        }
    }
}
