package io.claviger.spi;

import io.claviger.backend.UserCallbacks;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/** The clock of the JVM, with one daemon thread for the timers of all clients. */
public final class SystemTimeSource implements TimeSource {
    /** The only instance. A single thread is enough, because timers never block. */
    public static final SystemTimeSource INSTANCE = new SystemTimeSource();

    private final ScheduledThreadPoolExecutor timers;

    private SystemTimeSource() {
        timers = new ScheduledThreadPoolExecutor(1, task -> {
            Thread thread = new Thread(task, "claviger-timer");
            thread.setDaemon(true);
            return thread;
        });
        // Each renewal of a lease replaces a timer. Remove the cancelled timers at once, so that they do not
        // accumulate.
        timers.setRemoveOnCancelPolicy(true);
    }

    @Override
    public long nanoTime() {
        return System.nanoTime();
    }

    @Override
    public long wallMillis() {
        return System.currentTimeMillis();
    }

    @Override
    public Timer schedule(Runnable task, long delayNanos) {
        // The executor would keep an exception in the future, which has no reader.
        Future<?> scheduled =
                timers.schedule(() -> UserCallbacks.runHere(task), Math.max(0, delayNanos), TimeUnit.NANOSECONDS);
        return () -> scheduled.cancel(false);
    }
}
