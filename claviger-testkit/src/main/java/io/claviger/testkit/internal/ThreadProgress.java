package io.claviger.testkit.internal;

import java.lang.management.ManagementFactory;
import java.lang.management.ThreadInfo;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * Follows a thread until it cannot continue by itself.
 *
 * <p>The state of the thread does not tell that: a thread that has been woken is still {@code WAITING} until it gets a
 * CPU. So this class wakes a parked thread itself, which every caller of {@code park} must tolerate. The thread checks its
 * condition, and either continues or waits again. A sleeping thread wakes by itself. If it then sleeps in a known place,
 * it is polling.
 */
public final class ThreadProgress {
    private static final long POLL_NANOS = 50_000;

    private final Thread thread;
    private final Set<String> knownPlaces = new HashSet<>();

    /** Follows a thread that has been started. */
    public ThreadProgress(Thread thread) {
        this.thread = thread;
    }

    /**
     * Waits until the thread has ended, or has checked its condition and waits.
     *
     * @return whether it has got further since the last call, so that it may have sent a request or woken another thread
     */
    public boolean awaitStandstill(Duration timeout) {
        long deadline = System.nanoTime() + timeout.toNanos();
        ThreadInfo waiting = awaitWait(-1, deadline);
        if (waiting != null && isParkedOrSleeping(waiting)) {
            LockSupport.unpark(thread);
            waiting = awaitWait(waiting.getWaitedCount(), deadline);
        }
        return knownPlaces.add(waiting == null ? "ended" : placeOf(waiting));
    }

    /** A thread that polls with a timeout may wait on a new object each time. */
    private static String placeOf(ThreadInfo waiting) {
        String object = waiting.getThreadState() == Thread.State.WAITING ? waiting.getLockName() : "";
        return object + Arrays.toString(waiting.getStackTrace());
    }

    /** Returns whether the thread has ended. */
    public boolean hasEnded() {
        return !thread.isAlive();
    }

    /** Returns the thread in a wait that follows the given number of waits, or null if it has ended. */
    private @Nullable ThreadInfo awaitWait(long earlierWaits, long deadline) {
        while (thread.isAlive()) {
            ThreadInfo info = ManagementFactory.getThreadMXBean().getThreadInfo(thread.threadId(), Integer.MAX_VALUE);
            boolean late = System.nanoTime() - deadline > 0;
            if (info != null && waitsForSocket(info)) {
                return info;
            }
            // A sleep can outlast the timeout.
            if (info != null && isWaiting(info) && (late || info.getWaitedCount() > earlierWaits)) {
                return info;
            }
            if (late) {
                throw new AssertionError("the call neither returns nor waits: " + info);
            }
            LockSupport.parkNanos(POLL_NANOS);
        }
        return null;
    }

    private static boolean isWaiting(ThreadInfo info) {
        return info.getThreadState() == Thread.State.WAITING || info.getThreadState() == Thread.State.TIMED_WAITING;
    }

    /** {@code Object.wait} needs no check, because {@code notify} changes the state of the thread at once. */
    private static boolean isParkedOrSleeping(ThreadInfo waiting) {
        String method = waiting.getStackTrace()[0].getMethodName();
        return method.equals("park") || method.startsWith("sleep");
    }

    /** Java reports a thread that waits for a socket as running. */
    private static boolean waitsForSocket(ThreadInfo info) {
        StackTraceElement[] frames = info.getStackTrace();
        return frames.length > 0
                && frames[0].isNativeMethod()
                && Arrays.stream(frames).anyMatch(frame -> frame.getClassName().endsWith("SelectorImpl"));
    }
}
