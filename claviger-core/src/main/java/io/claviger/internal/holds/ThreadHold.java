package io.claviger.internal.holds;

import io.claviger.Lease;
import io.claviger.backend.LeaseLossCheck;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * An entry of {@link ThreadHolds}: one reason why a thread holds a lease. Each form of locking, such as a reentrant
 * view, keeps its own state in a subclass.
 */
public class ThreadHold {
    private static final AtomicLong CREATED = new AtomicLong();

    /** Orders the entries of a thread by their age. */
    final long number = CREATED.incrementAndGet();

    private final Map<String, List<ThreadHold>> table;
    private final Lease lease;

    /** Null if the lock of the lease is unknown. */
    final @Nullable LockTarget target;

    /** Null if the form is not reentrant. */
    final @Nullable SharedLease sharedLease;

    /** Creates an entry of this thread for a reentrant form. The caller keeps a share while the entry counts. */
    public ThreadHold(SharedLease shared) {
        this(shared, Optional.of(shared.target()), shared.lease(), /* isKept= */ false);
    }

    /** Creates an entry of this thread for a lease that nested calls cannot share. */
    public ThreadHold(Lease lease, Optional<LockTarget> target) {
        this(null, target, lease, /* isKept= */ false);
    }

    /** @param isKept whether the entry is that of a transaction, whose code under the lock has ended */
    ThreadHold(@Nullable SharedLease shared, Optional<LockTarget> target, Lease lease, boolean isKept) {
        this.table = ThreadHolds.table(isKept);
        this.lease = lease;
        this.target = target.orElse(null);
        this.sharedLease = shared;
    }

    /** Adds this entry to the table of its thread. */
    public final void add() {
        AcquiredLeases.forget(lease);
        synchronized (table) {
            table.computeIfAbsent(name(), first -> new ArrayList<>()).add(this);
        }
    }

    /** Removes this entry. Any thread may call it. */
    public final void remove() {
        synchronized (table) {
            table.computeIfPresent(name(), (name, holds) -> holds.remove(this) && holds.isEmpty() ? null : holds);
        }
    }

    private String name() {
        return target == null ? "" : target.name();
    }

    public final Lease lease() {
        return lease;
    }

    /** Returns whether the holder may leave this entry to expire. Any other entry counts until it is removed. */
    public boolean hasTimeToLive() {
        return false;
    }

    /** Returns whether the entry has a time to live, and no longer counts. */
    public boolean hasExpired() {
        return hasTimeToLive() && !lease.isValid();
    }

    /** Returns whether the lease is one of the thread's {@code CurrentLeases}. */
    public boolean isCurrent() {
        return !hasExpired();
    }

    /** Throws a {@link io.claviger.LeaseLostException} if the thread must not commit a transaction. It may block. */
    public void beforeCommit(boolean isReadOnly) {
        if (isCurrent()) {
            LeaseLossCheck.throwIfLost(lease);
        }
    }

    /** Runs before a nested call takes a share. It may block. */
    protected void beforeSharing() {}

    /** Runs before a manual lease is first renewed for a nested call. From then on, it may outlast its length. */
    protected void beforeRenewals() {}

    /** Applies {@link LockTarget#checkNested} to a request for the lock of this entry. */
    public final void checkNested(LockTarget requested) {
        if (target != null && target.isOfSameLock(requested) && lease.isValid()) {
            target.checkNested(requested);
        }
    }
}
