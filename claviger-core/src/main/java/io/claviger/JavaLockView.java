package io.claviger;

import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.Lock;

/**
 * Adapts a {@link DistributedLock} to {@link Lock}. It keeps a stack of its leases and the threads that acquired them.
 * An unlock releases the newest lease of its own thread. A lease does not belong to a thread, however: a thread without
 * a lease releases the newest one of any thread.
 */
final class JavaLockView implements Lock {
    private record HeldLease(Lease lease, Thread taker) {}

    private final AbstractDistributedLock lock;
    private final ConcurrentLinkedDeque<HeldLease> leases = new ConcurrentLinkedDeque<>();

    JavaLockView(AbstractDistributedLock lock) {
        this.lock = lock;
    }

    @Override
    public void lock() {
        // The contract of Lock.lock(): an interrupt neither ends the wait nor loses the position in the queue.
        push(lock.acquireUninterruptibly());
    }

    @Override
    public void lockInterruptibly() throws InterruptedException {
        if (Thread.interrupted()) {
            throw new InterruptedException();
        }
        push(lock.acquire());
    }

    @Override
    public boolean tryLock() {
        return pushIfGranted(lock.tryAcquire());
    }

    @Override
    public boolean tryLock(long time, TimeUnit unit) throws InterruptedException {
        if (Thread.interrupted()) {
            throw new InterruptedException();
        }
        return pushIfGranted(lock.acquire(Duration.ofNanos(Math.max(0, unit.toNanos(time)))));
    }

    /**
     * Releases the newest lease that this thread acquired through this view. If there is none, releases the newest
     * lease of any thread.
     *
     * @throws IllegalMonitorStateException if this view has no lease
     * @throws LeaseLostException if the lease was lost before the call
     */
    @Override
    public void unlock() {
        Thread current = Thread.currentThread();
        for (HeldLease held : leases) {
            if (held.taker() == current && leases.remove(held)) {
                held.lease().release();
                return;
            }
        }
        HeldLease newest = leases.poll();
        if (newest == null) {
            throw new IllegalMonitorStateException("'" + lock.name() + "' is not held through this view");
        }
        newest.lease().release();
    }

    /** Always throws, because a distributed lock has no conditions. */
    @Override
    public Condition newCondition() {
        throw new UnsupportedOperationException("a distributed lock has no conditions");
    }

    @Override
    public String toString() {
        return lock + " as a Java lock";
    }

    private void push(Lease lease) {
        leases.push(new HeldLease(lease, Thread.currentThread()));
    }

    private boolean pushIfGranted(Optional<Lease> lease) {
        lease.ifPresent(this::push);
        return lease.isPresent();
    }
}
