package io.claviger.server.log;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionHandler;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/**
 * The threads of a write-ahead log. Tests replace them to control the order of events.
 *
 * @param writer writes entries. Rejects tasks after its shutdown
 * @param space allocates disk space. Ignores tasks after its shutdown
 * @param delayed passes tasks to {@code space} after 10 s
 */
record WalThreads(ExecutorService writer, ExecutorService space, Executor delayed) {
    private static final int RETRY_SECONDS = 10;
    private static final int CLOSE_SECONDS = 10;

    static WalThreads create() {
        ExecutorService space = thread("claviger-log-space", new ThreadPoolExecutor.DiscardPolicy());
        return new WalThreads(
                thread("claviger-log", new ThreadPoolExecutor.AbortPolicy()),
                space,
                CompletableFuture.delayedExecutor(RETRY_SECONDS, TimeUnit.SECONDS, space));
    }

    private static ExecutorService thread(String name, RejectedExecutionHandler afterShutdown) {
        return new ThreadPoolExecutor(
                1,
                1,
                0,
                TimeUnit.SECONDS,
                new LinkedBlockingQueue<>(),
                task -> {
                    Thread thread = new Thread(task, name);
                    thread.setDaemon(true);
                    return thread;
                },
                afterShutdown);
    }

    /** Runs the accepted tasks, and ends the threads. Returns false if a task is still running after 10 s. */
    boolean close() {
        return end(space) && end(writer);
    }

    private static boolean end(ExecutorService thread) {
        thread.shutdown();
        try {
            return thread.awaitTermination(CLOSE_SECONDS, TimeUnit.SECONDS);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            return false;
        }
    }
}
