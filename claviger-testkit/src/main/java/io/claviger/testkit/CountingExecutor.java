package io.claviger.testkit;

import io.claviger.backend.UserCallbacks;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;

/** Runs tasks on the clients' default executor, and counts the tasks that have not ended yet. Thread-safe. */
public final class CountingExecutor implements Executor {
    private final Executor inner = UserCallbacks.defaultExecutor();
    private final AtomicInteger underWay = new AtomicInteger();

    /** Creates an executor without tasks. */
    public CountingExecutor() {}

    @Override
    public void execute(Runnable task) {
        underWay.incrementAndGet();
        inner.execute(() -> {
            try {
                task.run();
            } finally {
                underWay.decrementAndGet();
            }
        });
    }

    /** Returns whether all tasks so far have ended. */
    public boolean isIdle() {
        return underWay.get() == 0;
    }
}
