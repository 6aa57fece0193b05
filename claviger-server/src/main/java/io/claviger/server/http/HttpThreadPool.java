package io.claviger.server.http;

import io.claviger.server.http.route.HttpLimits;
import java.nio.ByteBuffer;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;
import org.eclipse.jetty.util.thread.QueuedThreadPool;

/**
 * The threads of the HTTP front: a few for each CPU, and one more for each response that its client does not read.
 *
 * <p>Jetty starts all the threads that it may as soon as requests queue up. Hundreds of them would leave the engine's
 * thread so little CPU time that it serves no client in time. Thread-safe.
 */
final class HttpThreadPool extends Handler.Wrapper {
    private static final int MIN_THREADS = 8;
    private static final int THREADS_PER_CPU = 2;

    private final int baseThreads = Math.min(
            HttpLimits.MAX_THREADS / 2,
            MIN_THREADS + THREADS_PER_CPU * Runtime.getRuntime().availableProcessors());

    // Jetty's default queue loads the JDK's management classes, which takes a tenth of the server's start time.
    private final QueuedThreadPool pool = new QueuedThreadPool(baseThreads, MIN_THREADS, new LinkedBlockingQueue<>());

    /** Guarded by this. */
    private int blocked;

    HttpThreadPool() {
        pool.setName("claviger-http");
        pool.setDaemon(true);
    }

    QueuedThreadPool pool() {
        return pool;
    }

    @Override
    public boolean handle(Request request, Response response, Callback callback) throws Exception {
        Response watched = new Response.Wrapper(request, response) {
            @Override
            public void write(boolean last, ByteBuffer content, Callback written) {
                // The second of the two to set this knows that the write had to wait.
                AtomicBoolean first = new AtomicBoolean();
                super.write(
                        last,
                        content,
                        Callback.from(
                                () -> {
                                    if (first.getAndSet(true)) {
                                        addBlocked(-1);
                                    }
                                },
                                written));
                if (!first.getAndSet(true)) {
                    addBlocked(1);
                    // Jetty starts a thread only for a new task.
                    pool.execute(() -> {});
                }
            }
        };
        return super.handle(request, watched, callback);
    }

    private synchronized void addBlocked(int change) {
        blocked += change;
        pool.setMaxThreads(Math.min(HttpLimits.MAX_THREADS, baseThreads + Math.max(0, blocked)));
    }
}
