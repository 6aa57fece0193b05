package io.claviger.dynamodb.locks;

import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * Runs tasks in the calling threads, one after the other. If no thread is running tasks, the caller runs them until
 * none is left. Otherwise the thread that runs them takes the new task as well.
 */
public final class SameThreadEventLoop implements BackendEventLoop {
    private final Queue<Runnable> tasks = new ConcurrentLinkedQueue<>();
    private final Queue<Throwable> failures = new ConcurrentLinkedQueue<>();
    private final AtomicInteger pending = new AtomicInteger();
    private final Queue<Runnable> kept = new ConcurrentLinkedQueue<>();
    private volatile boolean frozen;
    private volatile @Nullable Thread runner;

    /** Pauses or resumes the process. While it is paused, its tasks wait. Must not be called while tasks run. */
    void freeze(boolean freeze) {
        frozen = freeze;
        List<Runnable> waiting = List.copyOf(kept);
        if (!freeze) {
            kept.clear();
            waiting.forEach(this::execute);
        }
    }

    /** Runs the task of a timer: at once, or when the process resumes. */
    void ring(Runnable timer) {
        if (frozen) {
            kept.add(timer);
        } else {
            timer.run();
        }
    }

    boolean isFrozen() {
        return frozen;
    }

    @Override
    public void execute(Runnable task) {
        if (frozen) {
            kept.add(task);
            return;
        }
        tasks.add(task);
        if (pending.getAndIncrement() != 0) {
            return;
        }
        do {
            runner = Thread.currentThread();
            try {
                tasks.remove().run();
            } catch (RuntimeException | Error broken) {
                failures.add(broken);
            } finally {
                runner = null;
            }
        } while (pending.decrementAndGet() != 0);
    }

    @Override
    public boolean isCurrent() {
        return runner == Thread.currentThread();
    }

    /** Whether no thread has a task to run. */
    boolean isQuiet() {
        return pending.get() == 0;
    }

    /** Throws if a task has failed. Each test must call this, since failures are not reported otherwise. */
    void check() {
        if (!failures.isEmpty()) {
            throw new AssertionError("a task on the loop failed", failures.peek());
        }
    }
}
