package io.claviger.server.limits;

import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.util.concurrent.GlobalEventExecutor;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

/**
 * Closes connections by force, without waiting for the client. After {@link Channel#close()}, gRPC would wait for all
 * pending calls, and TLS for the client to read.
 */
// Netty's futures need no check: a failed operation closes the channel.
@SuppressWarnings("FutureReturnValueIgnored")
public final class ForcedClose {
    /** With the 2 s in which the server notices a changed access file, this fits into the 5 s of rule A3. */
    private static final long GRACE_SECONDS = 2;

    private ForcedClose() {}

    /**
     * Closes a connection gracefully, so that pending calls can get their responses, and by force after a short time.
     */
    public static void closeSoon(Channel channel) {
        Future<?> timer =
                GlobalEventExecutor.INSTANCE.schedule(() -> closeNow(channel), GRACE_SECONDS, TimeUnit.SECONDS);
        channel.closeFuture().addListener(closed -> timer.cancel(false));
        channel.close();
    }

    /** Closes a connection at once, bypassing its handlers. Any thread may call this. */
    static void closeNow(Channel channel) {
        ChannelHandlerContext first = channel.pipeline().firstContext();
        if (first == null) {
            channel.close();
        } else {
            first.close();
        }
    }
}
