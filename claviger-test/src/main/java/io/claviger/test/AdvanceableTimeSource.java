package io.claviger.test;

import io.claviger.spi.SystemTimeSource;
import io.claviger.spi.TimeSource;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * The clock of the JVM, which a test can advance. A request with a timeout therefore ends even if the test never
 * advances the clock.
 */
final class AdvanceableTimeSource implements TimeSource {
    private final VirtualTime advanced = new VirtualTime();

    void advance(Duration by) {
        advanced.advance(by);
    }

    @Override
    public long nanoTime() {
        return SystemTimeSource.INSTANCE.nanoTime() + advanced.nanoTime();
    }

    @Override
    public long wallMillis() {
        return SystemTimeSource.INSTANCE.wallMillis() + advanced.wallMillis();
    }

    /** Sets the timer on both clocks. The first one that reaches its time runs the task. */
    @Override
    public Timer schedule(Runnable task, long delayNanos) {
        AtomicBoolean begun = new AtomicBoolean();
        Runnable once = () -> {
            if (begun.compareAndSet(false, true)) {
                task.run();
            }
        };
        Timer running = SystemTimeSource.INSTANCE.schedule(once, delayNanos);
        Timer jumping = advanced.schedule(once, delayNanos);
        return () -> {
            running.cancel();
            jumping.cancel();
        };
    }
}
