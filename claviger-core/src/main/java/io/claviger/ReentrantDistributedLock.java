package io.claviger;

import io.claviger.spi.Callbacks;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.Lock;
import org.jspecify.annotations.Nullable;

/**
 * A {@link DistributedLock} as a {@link Lock} that belongs to a thread, like {@code ReentrantLock} (SPEC R1, R2). The
 * first {@code lock()} of a thread acquires a lease, further ones only count, and the last {@code unlock()} releases it.
 * Example:
 *
 * <pre>{@code
 * Lock lock = client.lock("orders/7").asReentrantLock();
 * lock.lock();
 * try {
 *     pay(7); // may lock "orders/7" again
 * } finally {
 *     lock.unlock();
 * }
 * }</pre>
 *
 * <p>All views of one name and one client share the counts. The options of the first {@code lock()} apply. A writer can
 * also take the read lock, and stays the writer until it has unlocked both. A reader that asks for the write lock would
 * wait for itself, so it gets an {@link IllegalStateException}.
 *
 * <p>After a loss, each further {@code lock()} of the thread and its last {@code unlock()} throw a
 * {@link LeaseLostException}. The lease is one of the thread's {@link CurrentLeases}. Thread-safe.
 */
public final class ReentrantDistributedLock implements Lock {
    private static final ThreadLocal<Map<Key, Hold>> HOLDS = new ThreadLocal<>();

    /** @param scope the object within which views share their counts */
    private record Key(Object scope, String name) {}

    /** The part of a name that a view takes. */
    record Mode(int permits, int capacity) {}

    /** @param entries the mode of each {@code lock()} that is not unlocked yet */
    private record Hold(Lease lease, Mode mode, Runnable leave, List<Mode> entries) {}

    private final DistributedLock lock;
    private final Key key;
    private final Mode mode;

    ReentrantDistributedLock(DistributedLock lock, Object scope, Mode mode) {
        this.lock = lock;
        this.key = new Key(scope, lock.name());
        this.mode = mode;
    }

    @Override
    public void lock() {
        if (!reenter()) {
            // The contract of Lock.lock(): an interrupt neither ends the wait nor loses the place in the queue.
            enter(
                    lock instanceof RequestedLock own
                            ? own.acquireUninterruptibly()
                            : Callbacks.join(lock.acquireAsync()));
        }
    }

    @Override
    public void lockInterruptibly() throws InterruptedException {
        if (Thread.interrupted()) {
            throw new InterruptedException();
        }
        if (!reenter()) {
            enter(lock.acquire());
        }
    }

    @Override
    public boolean tryLock() {
        return reenter() || entered(lock.tryAcquire());
    }

    @Override
    public boolean tryLock(long time, TimeUnit unit) throws InterruptedException {
        if (Thread.interrupted()) {
            throw new InterruptedException();
        }
        return reenter() || entered(lock.acquire(Duration.ofNanos(Math.max(0, unit.toNanos(time)))));
    }

    /**
     * Undoes one {@code lock()} of this thread, and releases the lease if that was the last.
     *
     * @throws IllegalMonitorStateException if this thread has not locked
     * @throws LeaseLostException if this is the last unlock and the lease was lost. The thread then holds nothing
     */
    @Override
    public void unlock() {
        Hold hold = hold();
        int entry = hold == null ? -1 : hold.entries.lastIndexOf(mode);
        if (hold == null || entry < 0) {
            throw notHeld();
        }
        hold.entries.remove(entry);
        if (hold.entries.isEmpty()) {
            Map<Key, Hold> holds = HOLDS.get();
            holds.remove(key);
            if (holds.isEmpty()) {
                HOLDS.remove();
            }
            hold.leave.run();
            hold.lease.release();
        }
    }

    /** Returns how often this thread has locked and not unlocked, even if the lease is lost. */
    public int getHoldCount() {
        Hold hold = hold();
        return hold == null ? 0 : Collections.frequency(hold.entries, mode);
    }

    /** Returns whether this thread has locked, and its lease is still valid. */
    public boolean isHeldByCurrentThread() {
        return getHoldCount() > 0 && lease().isValid();
    }

    /**
     * Returns the lease of this thread, for its token and its loss listeners. Only {@link #unlock()} should release it.
     *
     * @throws IllegalMonitorStateException if this thread has not locked
     */
    public Lease lease() {
        Hold hold = hold();
        if (hold == null || !hold.entries.contains(mode)) {
            throw notHeld();
        }
        return hold.lease;
    }

    /** Always throws, because a distributed lock has no conditions. */
    @Override
    public Condition newCondition() {
        throw new UnsupportedOperationException("a distributed lock has no conditions");
    }

    @Override
    public String toString() {
        return lock + " as a reentrant lock";
    }

    private @Nullable Hold hold() {
        Map<Key, Hold> holds = HOLDS.get();
        return holds == null ? null : holds.get(key);
    }

    private boolean reenter() {
        Hold hold = hold();
        if (hold == null) {
            return false;
        }
        hold.lease.checkpoint();
        if (hold.mode.capacity != mode.capacity || hold.mode.permits < mode.permits) {
            throw new IllegalStateException("this thread holds '" + key.name + "' with fewer permits or as another kind"
                    + " of lock, so it would wait for itself. Unlock first, or begin with the stronger lock");
        }
        hold.entries.add(mode);
        return true;
    }

    private boolean entered(Optional<Lease> lease) {
        lease.ifPresent(this::enter);
        return lease.isPresent();
    }

    private void enter(Lease lease) {
        if (HOLDS.get() == null) {
            HOLDS.set(new HashMap<>());
        }
        HOLDS.get().put(key, new Hold(lease, mode, CurrentLeases.add(lease), new ArrayList<>(List.of(mode))));
    }

    private IllegalMonitorStateException notHeld() {
        return new IllegalMonitorStateException("this thread has not locked '" + key.name + "'");
    }
}
