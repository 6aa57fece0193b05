package io.claviger.server.limits;

import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.util.concurrent.GlobalEventExecutor;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

/**
 * Closes connections without the client's help. After {@link Channel#close()}, gRPC would wait for all pending
 * calls, and TLS for the client to read.
 */
// Netty's futures need no check: a failed operation closes the channel.
@SuppressWarnings("FutureReturnValueIgnored")
public final class Dropping {
    /** With the 2 s in which the server notices a changed access file, this fits into the 5 s of rule A3. */
    private static final long GRACE_SECONDS = 2;

    private Dropping() {}

    /** Closes a connection gracefully, so that pending calls can get their answers, and by force after a short time. */
    public static void closeSoon(Channel channel) {
        Future<?> limit = GlobalEventExecutor.INSTANCE.schedule(() -> drop(channel), GRACE_SECONDS, TimeUnit.SECONDS);
        channel.closeFuture().addListener(closed -> limit.cancel(false));
        channel.close();
    }

    /** Closes a connection at once, bypassing its handlers. Any thread may call this. */
    static void drop(Channel channel) {
        ChannelHandlerContext first = channel.pipeline().firstContext();
        if (first == null) {
            channel.close();
        } else {
            first.close();
        }
    }
}
