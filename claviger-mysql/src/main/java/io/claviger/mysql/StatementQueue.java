package io.claviger.mysql;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * The tasks that wait for a connection, and the number of the threads that could take one. Urgent tasks come first, so
 * heartbeats never queue behind requests (SPEC L6). Thread-safe.
 */
final class StatementQueue<T> {
    /** How far {@link #takeMore} looks, so that its time does not grow with the queue. */
    private static final int MAX_CANDIDATES = 64;

    /** All fields are guarded by this. */
    private final Deque<T> urgent = new ArrayDeque<>();

    private final Deque<T> others = new ArrayDeque<>();

    /** The threads that have no task. Extra threads also count while they wait for their connections. */
    private int idleThreads;

    private int extraThreads;
    private int wakeUps;
    private boolean isClosed;

    /** Adds a task. Returns false if the queue is closed. */
    synchronized boolean add(T task, boolean isUrgent) {
        if (!isClosed) {
            (isUrgent ? urgent : others).add(task);
            notifyAll();
        }
        return !isClosed;
    }

    /** Counts another extra thread, if a task would otherwise wait. The caller must then start it. */
    synchronized boolean needsExtraThread(int max) {
        if (urgent.size() + others.size() <= idleThreads || extraThreads >= max) {
            return false;
        }
        extraThreads++;
        idleThreads++;
        return true;
    }

    /** Returns whether an extra thread goes on. Otherwise it does not count any more. */
    synchronized boolean keepsExtraThread(boolean isAble) {
        if (isAble && urgent.size() + others.size() >= idleThreads) {
            return true;
        }
        extraThreads--;
        idleThreads--;
        return false;
    }

    /** Counts a thread that has become idle (1), or an idle one that has lost its connection (-1). */
    synchronized void countIdle(int change) {
        idleThreads += change;
    }

    /** Takes the next task for an idle thread; null if none came in time, after {@link #wakeIdle}, or if the queue is closed. */
    synchronized @Nullable T take(long timeoutNanos) throws InterruptedException {
        long start = System.nanoTime();
        int earlierWakeUps = wakeUps;
        while (urgent.isEmpty() && others.isEmpty()) {
            long left = timeoutNanos - (System.nanoTime() - start);
            if (isClosed || left <= 0) {
                return null;
            }
            TimeUnit.NANOSECONDS.timedWait(this, left);
            if (wakeUps != earlierWakeUps) {
                return null;
            }
        }
        idleThreads--;
        return (urgent.isEmpty() ? others : urgent).remove();
    }

    /** Ends the wait of each thread that is in {@link #take}, without a task. */
    synchronized void wakeIdle() {
        wakeUps++;
        notifyAll();
    }

    /** Returns the number of tasks for which there is no idle thread. */
    synchronized int backlog() {
        return Math.max(0, urgent.size() + others.size() - idleThreads);
    }

    /**
     * Takes further tasks for a thread that has just taken one.
     *
     * @param min the result is empty unless the backlog and the selection both have this many tasks
     * @param select chooses among the next tasks, which it gets in their order
     */
    synchronized List<T> takeMore(int min, UnaryOperator<List<T>> select) {
        if (backlog() < min) {
            return List.of();
        }
        List<T> next = new ArrayList<>();
        for (Deque<T> tasks : List.of(urgent, others)) {
            tasks.stream().limit(MAX_CANDIDATES - next.size()).forEach(next::add);
        }
        List<T> selected = select.apply(next);
        if (selected.size() < min) {
            return List.of();
        }
        for (T task : selected) {
            if (!urgent.remove(task)) {
                others.remove(task);
            }
        }
        return selected;
    }

    /** Removes all tasks, and returns them. */
    synchronized List<T> drain() {
        List<T> all = new ArrayList<>(urgent);
        all.addAll(others);
        urgent.clear();
        others.clear();
        return all;
    }

    synchronized void close() {
        isClosed = true;
        notifyAll();
    }

    synchronized boolean isClosed() {
        return isClosed;
    }
}
