package io.claviger.dynamodb.locks;

import io.claviger.backend.UserCallbacks;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Runs the tasks on a daemon thread, which ends when it is idle, so the loop need not be closed. It does not use the
 * timer thread that all clients share: the SDK may block the thread of a request while it fetches credentials.
 */
public final class DaemonThreadEventLoop implements BackendEventLoop {
    private static final long IDLE_SECONDS = 10;

    private volatile @Nullable Thread running;
    private final ThreadPoolExecutor thread =
            new ThreadPoolExecutor(1, 1, IDLE_SECONDS, TimeUnit.SECONDS, new LinkedBlockingQueue<>(), task -> {
                Thread created = new Thread(task, "claviger-dynamodb");
                created.setDaemon(true);
                return created;
            });

    public DaemonThreadEventLoop() {
        thread.allowCoreThreadTimeOut(true);
    }

    @Override
    public void execute(Runnable task) {
        thread.execute(() -> {
            running = Thread.currentThread();
            UserCallbacks.runHere(task);
            running = null;
        });
    }

    @Override
    public boolean isCurrent() {
        return running == Thread.currentThread();
    }
}
