package io.claviger.server.cluster.raft;

import io.netty.util.concurrent.DefaultThreadFactory;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/**
 * Runs tasks one at a time, in order. They may wait for the disk. The thread ends when it is idle, so it needs no
 * closing.
 */
final class SerialTaskExecutor implements Executor {
    private static final long IDLE_SECONDS = 10;

    private final ThreadPoolExecutor thread;

    SerialTaskExecutor(String name) {
        thread = new ThreadPoolExecutor(
                1,
                1,
                IDLE_SECONDS,
                TimeUnit.SECONDS,
                new LinkedBlockingQueue<>(),
                new DefaultThreadFactory(name, true));
        thread.allowCoreThreadTimeOut(true);
    }

    @Override
    public void execute(Runnable task) {
        thread.execute(task);
    }
}
