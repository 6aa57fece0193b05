package io.claviger.local;

import io.claviger.backend.UserCallbacks;
import io.claviger.engine.Command;
import io.claviger.engine.Event;
import io.claviger.engine.LockMachine;
import io.claviger.spi.TimeSource;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A set of locks and records in memory, with an engine that the threads of one JVM share.
 *
 * <p>Commands are applied one at a time, under a lock. Their notifications enter a queue under the same lock, which keeps
 * them in the engine's order. Only one thread at a time delivers the notifications, without holding the lock, so an observer
 * may submit commands. The reply to a command is returned at once, and may overtake notifications in the queue.
 */
public final class LocalLockSpace {
    /** Receives the notifications of a session. */
    public interface SessionObserver {
        /**
         * Handles a notification.
         *
         * @param notice the notification
         * @param appliedNanos the time on the space's clock when the command was applied. A grant counts from this
         *     time, not from the time of this call
         */
        void observe(Event.Notice notice, long appliedNanos);
    }

    private final TimeSource time;
    private final LockMachine machine;
    private final long startNanos;
    private final ReentrantLock order = new ReentrantLock();
    private final Map<Long, SessionObserver> observers = new ConcurrentHashMap<>();
    private final ConcurrentLinkedQueue<Runnable> undelivered = new ConcurrentLinkedQueue<>();
    private final AtomicInteger deliveries = new AtomicInteger();

    /** The timer of the next tick. It is guarded by {@code order}, like the two fields below. */
    private TimeSource.@Nullable Timer tick;

    private long tickNanos = Long.MAX_VALUE;
    private long ticks;

    /**
     * Creates an empty space.
     *
     * @param time the clock and the timers
     * @param start the number from which indices and tokens count up
     * @param hashSeed a secret number, see {@link LockMachine#LockMachine(long, long)}
     */
    public LocalLockSpace(TimeSource time, long start, long hashSeed) {
        this.time = time;
        this.machine = new LockMachine(start, hashSeed);
        this.startNanos = time.nanoTime();
    }

    /** Returns the clock and the timers of this space. */
    public TimeSource time() {
        return time;
    }

    /** Applies a command and returns its reply. Its notifications have been delivered or will be delivered soon. */
    public Event.Reply submit(Command command) {
        Event.Reply reply;
        order.lock();
        try {
            long appliedNanos = time.nanoTime();
            List<Event> events = machine.apply(machine.lastIndex() + 1, appliedNanos - startNanos, command);
            reply = (Event.Reply) events.get(0);
            for (Event event : events.subList(1, events.size())) {
                runAfterUnlock(() -> notifyObserver((Event.Notice) event, appliedNanos));
            }
            scheduleTick();
        } finally {
            order.unlock();
        }
        deliver();
        return reply;
    }

    /**
     * Registers the observer of a session. It gets the notifications in order, from one thread at a time, and must not block.
     */
    public void addObserver(long session, SessionObserver observer) {
        observers.put(session, observer);
    }

    /** Removes the observer of a session. */
    public void removeObserver(long session) {
        observers.remove(session);
    }

    /**
     * Runs a query on the engine, after everything that has expired has ended. The query must not keep a reference to
     * the engine.
     */
    public <T> T query(Function<LockMachine, T> query) {
        submit(new Command.Tick());
        order.lock();
        try {
            return query.apply(machine);
        } finally {
            order.unlock();
        }
    }

    /** Checks the engine's invariants; see {@link LockMachine#checkInvariants}. */
    public void checkInvariants() {
        order.lock();
        try {
            machine.checkInvariants();
        } finally {
            order.unlock();
        }
    }

    /** Runs an action between two commands. */
    void locked(Runnable action) {
        order.lock();
        try {
            action.run();
        } finally {
            order.unlock();
        }
        deliver();
    }

    /** Queues an action like a notification. The caller holds the lock, and the action runs without it. */
    void runAfterUnlock(Runnable action) {
        undelivered.add(action);
    }

    private void notifyObserver(Event.Notice notice, long appliedNanos) {
        SessionObserver observer = observers.get(notice.session());
        if (observer != null) {
            observer.observe(notice, appliedNanos);
        }
    }

    private void scheduleTick() {
        long next = machine.nextTickNanos();
        if (next == tickNanos) {
            return;
        }
        if (tick != null) {
            tick.cancel();
        }
        tick = null;
        tickNanos = Long.MAX_VALUE;
        if (next != Long.MAX_VALUE) {
            long generation = ++ticks;
            tick = time.schedule(() -> tick(generation), next - (time.nanoTime() - startNanos));
            tickNanos = next;
        }
    }

    private void tick(long generation) {
        order.lock();
        try {
            // A timer that had started before it was cancelled must not change its successor.
            if (generation != ticks) {
                return;
            }
            // This timer has run. Without this reset, an unchanged time would set no new timer.
            tick = null;
            tickNanos = Long.MAX_VALUE;
        } finally {
            order.unlock();
        }
        submit(new Command.Tick());
    }

    /**
     * Delivers the notifications in the queue. If another thread is already delivering, it takes over the new notifications, and
     * this call returns.
     */
    private void deliver() {
        if (undelivered.isEmpty() || deliveries.getAndIncrement() != 0) {
            return;
        }
        int seen = 1;
        while (seen != 0) {
            for (Runnable next = undelivered.poll(); next != null; next = undelivered.poll()) {
                // A failure of one observer must not keep the notifications from the others (L1).
                UserCallbacks.runHere(next);
            }
            seen = deliveries.addAndGet(-seen);
        }
    }
}
