package io.claviger.dynamodb;

import io.netty.channel.DefaultSelectStrategyFactory;
import io.netty.channel.EventLoopGroup;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.netty.util.concurrent.EventExecutor;
import io.netty.util.concurrent.EventExecutorChooserFactory.EventExecutorChooser;
import io.netty.util.concurrent.ThreadPerTaskExecutor;
import java.nio.channels.spi.SelectorProvider;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/** Creates the network threads of an SDK client. It uses only the parts of Netty that version 4.1 has too. */
final class SdkEventLoopFactory {
    /** How long open connections may take to close. */
    private static final long CLOSE_TIMEOUT_MILLIS = 2_000;

    private SdkEventLoopFactory() {}

    @SuppressWarnings("deprecation") // The SDK finds no channel type for other event loops.
    static EventLoopGroup create() {
        return new io.netty.channel.nio.NioEventLoopGroup(
                0,
                new ThreadPerTaskExecutor(new DefaultThreadFactory("claviger-aws", true)),
                SdkEventLoopFactory::roundRobinSkippingCaller,
                SelectorProvider.provider(),
                DefaultSelectStrategyFactory.INSTANCE);
    }

    /**
     * Ends the threads after a quiet period, and returns at once: the caller may run on one of them. Netty's own quiet
     * period counts from the last task of each thread. So an idle thread would end at once, and Netty would log an error
     * for each request that still needs it.
     */
    static void shutDown(EventLoopGroup threads, Duration quietPeriod) {
        if (!threads.isShuttingDown()) {
            // The empty task restarts the quiet period.
            threads.forEach(thread -> thread.execute(() -> {}));
            threads.shutdownGracefully(quietPeriod.toMillis(), CLOSE_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS);
        }
    }

    /**
     * Chooses the threads round-robin, but skips the calling one. The SDK's {@code HttpOrHttp2ChannelPool} starts its
     * first connection before it listens for the result. If the connection failed at once on the same thread, for
     * example because the host is unknown, the pool would miss the failure. The request would then wait until its
     * timeout.
     */
    private static EventExecutorChooser roundRobinSkippingCaller(EventExecutor[] threads) {
        AtomicInteger counter = new AtomicInteger();
        return () -> {
            int next = Math.floorMod(counter.getAndIncrement(), threads.length);
            return threads[next].inEventLoop() ? threads[(next + 1) % threads.length] : threads[next];
        };
    }
}
