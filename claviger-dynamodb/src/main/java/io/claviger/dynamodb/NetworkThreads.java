package io.claviger.dynamodb;

import io.netty.channel.DefaultSelectStrategyFactory;
import io.netty.channel.EventLoopGroup;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.netty.util.concurrent.EventExecutor;
import io.netty.util.concurrent.EventExecutorChooserFactory.EventExecutorChooser;
import io.netty.util.concurrent.ThreadPerTaskExecutor;
import java.nio.channels.spi.SelectorProvider;
import java.util.concurrent.atomic.AtomicInteger;

/** Creates the network threads of an SDK client. It uses only the parts of Netty that version 4.1 has too. */
final class NetworkThreads {
    private NetworkThreads() {}

    @SuppressWarnings("deprecation") // The SDK finds no channel type for other event loops.
    static EventLoopGroup create() {
        return new io.netty.channel.nio.NioEventLoopGroup(
                0,
                new ThreadPerTaskExecutor(new DefaultThreadFactory("claviger-aws", true)),
                NetworkThreads::anotherThanTheCaller,
                SelectorProvider.provider(),
                DefaultSelectStrategyFactory.INSTANCE);
    }

    /**
     * Chooses the threads in turns, but skips the calling one. The SDK's {@code HttpOrHttp2ChannelPool} starts its first
     * connection before it listens for the result. If the connection failed at once on the same thread, for example
     * because the host is unknown, the pool would miss the failure. The request would then wait until its timeout.
     */
    private static EventExecutorChooser anotherThanTheCaller(EventExecutor[] threads) {
        AtomicInteger turns = new AtomicInteger();
        return () -> {
            int next = Math.floorMod(turns.getAndIncrement(), threads.length);
            return threads[next].inEventLoop() ? threads[(next + 1) % threads.length] : threads[next];
        };
    }
}
