package io.claviger.test;

import io.claviger.spi.TimeSource;
import java.time.Duration;
import java.util.Comparator;
import java.util.PriorityQueue;
import org.jspecify.annotations.Nullable;

/**
 * A clock that only moves when a test advances it. Deterministic: {@link #advance} runs the timers that are due, in the calling thread.
 * They run in the order of their times, and at equal times in the order in which they were scheduled. During each timer, the clock shows
 * that timer's time.
 *
 * <p>Thread-safe, but only one thread at a time may advance the clock.
 */
public final class VirtualTime implements TimeSource {
    private static final Comparator<ScheduledTask> ORDER =
            Comparator.comparingLong(ScheduledTask::dueNanos).thenComparingLong(ScheduledTask::number);

    private final PriorityQueue<ScheduledTask> timers = new PriorityQueue<>(ORDER);
    private long nowNanos;
    private long scheduled;
    private long wallAheadMillis;

    private record ScheduledTask(long dueNanos, long number, Runnable task) {}

    /** Creates a clock that shows 0. */
    public VirtualTime() {}

    @Override
    public synchronized long nanoTime() {
        return nowNanos;
    }

    @Override
    public synchronized long wallMillis() {
        return nowNanos / 1_000_000 + wallAheadMillis;
    }

    /** Advances only the wall clock, as if the machine had been suspended. No timers run. A negative time sets the wall clock back. */
    public synchronized void suspend(Duration by) {
        wallAheadMillis += by.toMillis();
    }

    /**
     * Schedules a task, as the interface specifies. A task with a delay of zero or less waits for the next
     * {@link #advance}, which may be by zero.
     */
    @Override
    public synchronized Timer schedule(Runnable task, long delayNanos) {
        ScheduledTask entry = new ScheduledTask(saturatedSum(nowNanos, Math.max(0, delayNanos)), scheduled++, task);
        timers.add(entry);
        return () -> cancel(entry);
    }

    /**
     * Advances the clock and runs all timers that become due, including timers set meanwhile.
     *
     * @param by not negative
     */
    public void advance(Duration by) {
        if (by.isNegative()) {
            throw new IllegalArgumentException("time goes forward only, but this is " + by);
        }
        long until = saturatedSum(nanoTime(), by.toNanos());
        for (ScheduledTask next = nextDue(until); next != null; next = nextDue(until)) {
            next.task().run();
        }
    }

    /** Returns the number of pending timers. Tests use it to check that nothing is left behind. */
    public synchronized int pending() {
        return timers.size();
    }

    /** Removes the next due timer and sets the clock to its time. Without a due timer, sets the clock to {@code until} and returns null. */
    private synchronized @Nullable ScheduledTask nextDue(long until) {
        ScheduledTask head = timers.peek();
        if (head == null || head.dueNanos() > until) {
            nowNanos = Math.max(nowNanos, until);
            return null;
        }
        timers.remove();
        nowNanos = Math.max(nowNanos, head.dueNanos());
        return head;
    }

    private synchronized void cancel(ScheduledTask entry) {
        timers.remove(entry);
    }

    private static long saturatedSum(long a, long b) {
        long sum = a + b;
        return sum < 0 ? Long.MAX_VALUE : sum;
    }
}
