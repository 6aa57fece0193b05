package io.claviger.testkit;

import io.claviger.backend.UserCallbacks;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;

/** Runs tasks on the clients' default executor, and counts the tasks that have not ended yet. Thread-safe. */
public final class CountingExecutor implements Executor {
    private final Executor inner = UserCallbacks.defaultExecutor();
    private final AtomicInteger pending = new AtomicInteger();

    /** Creates an executor without tasks. */
    public CountingExecutor() {}

    @Override
    public void execute(Runnable task) {
        pending.incrementAndGet();
        inner.execute(() -> {
            try {
                task.run();
            } finally {
                pending.decrementAndGet();
            }
        });
    }

    /** Returns whether all tasks so far have ended. */
    public boolean isIdle() {
        return pending.get() == 0;
    }
}
