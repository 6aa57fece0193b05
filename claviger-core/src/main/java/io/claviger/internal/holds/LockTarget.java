package io.claviger.internal.holds;

import io.claviger.Capability;
import io.claviger.Lease;
import io.claviger.LockOptions;
import io.claviger.engine.EngineLimits;
import io.claviger.engine.LimitShares;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * The permits of a name that a lock takes. Decides what a grant means for a nested request (SPEC R3, R4).
 *
 * @param pool the pool that hands out an item for each permit. Its grants are not shared with any other lock
 */
public record LockTarget(
        LockNamespace namespace,
        String name,
        int permits,
        int capacity,
        LockOptions options,
        Optional<LockNamespace> pool) {
    /** Describes a lock that is not a pool. */
    public LockTarget(LockNamespace namespace, String name, int permits, int capacity, LockOptions options) {
        this(namespace, name, permits, capacity, options, Optional.empty());
    }

    /** Returns this target as the target of a pool. */
    public LockTarget inPool(LockNamespace owner) {
        return new LockTarget(namespace, name, permits, capacity, options, Optional.of(owner));
    }

    /** Returns the target of a grant. A client that hides its backend may have changed the name. */
    LockTarget grantedAs(Lease lease) {
        return new LockTarget(namespace, namespace.grantedName(name, lease), permits, capacity, options, pool);
    }

    /** Returns whether both are targets of the same lock, so that they may share a grant. */
    public boolean isOfSameLock(LockTarget other) {
        return hasSameName(other) && pool.equals(other.pool);
    }

    /**
     * Returns whether both take their permits from the same name with the same capacity. A backend refuses a request
     * with another capacity.
     */
    boolean competesWith(LockTarget other) {
        return capacity == other.capacity && hasSameName(other);
    }

    private boolean hasSameName(LockTarget other) {
        return Objects.equals(name, other.name) && namespace.equals(other.namespace);
    }

    /** Returns whether a grant of this target is enough for a nested request for the same lock. */
    public boolean serves(LockTarget requested) {
        return capacity == requested.capacity
                ? permits >= requested.permits
                : permits == capacity && !requested.isReadWrite();
    }

    /**
     * Checks a call that is nested among Spring's forms, whatever its timeout. A call for a whole semaphore passes: it
     * may be a try that tests whether the semaphore is unused.
     *
     * @throws IllegalStateException if it has another mode, or needs more permits than this target has or leaves
     */
    public void checkNested(LockTarget requested) {
        boolean lacksRoom = capacity == requested.capacity
                && requested.permits > capacity - permits
                && requested.permits < capacity;
        if (!serves(requested) && (lacksRoom || isReadWrite() || requested.isReadWrite())) {
            throw tooWeakFor(requested);
        }
    }

    /** Returns the exception for a nested request that needs more than this target. */
    public IllegalStateException tooWeakFor(LockTarget requested) {
        return new IllegalStateException("the caller holds '" + name + "' " + kind() + ", so its request "
                + requested.kind() + " would wait forever for itself. Unlock first, or begin with the stronger lock");
    }

    private String kind() {
        if (isReadWrite()) {
            return permits == capacity ? "as a writer" : "as a reader";
        }
        OptionalInt limit = LimitShares.limit(permits, capacity);
        if (limit.isPresent()) {
            return "with a limit of " + limit.getAsInt();
        }
        return capacity == 1 ? "as a mutex" : "with " + permits + " of " + capacity + " permits";
    }

    private boolean isReadWrite() {
        return capacity == EngineLimits.READ_WRITE_CAPACITY;
    }

    /** Returns whether a holder has all permits. */
    public boolean isExclusive() {
        return permits == capacity;
    }

    /** Returns whether a grant ends by itself while its thread waits. */
    public boolean expires() {
        return options.lease().isPresent() && options.renewal() == LockOptions.Renewal.MANUAL;
    }

    /** Returns whether the backend knows that both are of one actor, and so reports their deadlock itself. */
    boolean isOfSameActor(LockTarget other) {
        return options.actor().isPresent()
                && options.actor().equals(other.options.actor())
                && namespace
                        .knownBackend()
                        .filter(backend -> backend.capabilities().contains(Capability.DEADLOCK_DETECTION))
                        .isPresent();
    }
}
