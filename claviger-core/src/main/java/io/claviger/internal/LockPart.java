package io.claviger.internal;

import io.claviger.Capability;
import io.claviger.DistributedLock;
import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.LockOptions;
import io.claviger.ReentrantDistributedLock;
import io.claviger.engine.Limits;
import io.claviger.spi.LockBackend;
import io.claviger.spi.TimeSource;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The permits of a name that a lock takes. Decides what a grant means for a nested request (SPEC R3, R4).
 *
 * @param client the backend behind all listeners. If a lock of another implementation hides it, that lock or its client
 * @param pool the pool that hands out an item for each permit. Its grants serve no other lock
 */
public record LockPart(
        Object client, String name, int permits, int capacity, LockOptions options, Optional<Object> pool) {
    private static volatile @Nullable Function<ReentrantDistributedLock, LockPart> ofView;

    /** Describes a lock that is not a pool. */
    public LockPart(Object client, String name, int permits, int capacity, LockOptions options) {
        this(client, name, permits, capacity, options, Optional.empty());
    }

    /** Lets {@link #of} read the part of a view, which is not API. The class of the views calls it once. */
    public static void readViewsWith(Function<ReentrantDistributedLock, LockPart> reader) {
        ofView = reader;
    }

    /**
     * Returns the part of a lock. It comes from the reentrant view, so that a wrapper counts as the lock behind it.
     *
     * @return empty for a lock of another implementation, such as a mock, that does not pass that view on
     */
    public static Optional<LockPart> of(DistributedLock lock) {
        try {
            return Optional.ofNullable(lock.asReentrantLock())
                    .map(view -> Objects.requireNonNull(ofView).apply(view))
                    .filter(part -> part.client instanceof LockBackend);
        } catch (UnsupportedOperationException noView) {
            return Optional.empty();
        }
    }

    /** Returns this part as that of a pool. */
    public LockPart inPool(Object owner) {
        return new LockPart(client, name, permits, capacity, options, Optional.of(owner));
    }

    /** Returns the part that a grant has. A client that hides its backend may have changed the name. */
    LockPart grantedAs(Lease lease) {
        return client instanceof LockClient ? new LockPart(client, lease.name(), permits, capacity, options) : this;
    }

    /** Returns whether both are parts of one lock, so that they may share a grant. */
    public boolean isOfSameLock(LockPart other) {
        return hasSameName(other) && pool.equals(other.pool);
    }

    /** Returns whether both take their permits from one supply. A backend refuses a request with another capacity. */
    boolean competesWith(LockPart other) {
        return capacity == other.capacity && hasSameName(other);
    }

    private boolean hasSameName(LockPart other) {
        return Objects.equals(name, other.name) && client.equals(other.client);
    }

    /** Returns whether a grant of this part is enough for a nested request for the same lock. */
    public boolean serves(LockPart wanted) {
        return capacity == wanted.capacity ? permits >= wanted.permits : permits == capacity && !wanted.isReadWrite();
    }

    /**
     * Checks a call that is nested among Spring's forms, whatever its timeout. A call for a whole semaphore passes: it
     * may be a try that asks whether the semaphore is unused.
     *
     * @throws IllegalStateException if it has another mode, or needs more permits than this part has or leaves
     */
    public void checkNested(LockPart wanted) {
        boolean lacksRoom =
                capacity == wanted.capacity && wanted.permits > capacity - permits && wanted.permits < capacity;
        if (!serves(wanted) && (lacksRoom || isReadWrite() || wanted.isReadWrite())) {
            throw tooWeakFor(wanted);
        }
    }

    /** Returns the refusal of a nested request that needs more than this part. */
    public IllegalStateException tooWeakFor(LockPart wanted) {
        return new IllegalStateException("the caller holds '" + name + "' " + kind() + ", so its request "
                + wanted.kind() + " would wait forever for itself. Unlock first, or begin with the stronger lock");
    }

    private String kind() {
        if (isReadWrite()) {
            return permits == capacity ? "as a writer" : "as a reader";
        }
        return capacity == 1 ? "as a mutex" : "with " + permits + " of " + capacity + " permits";
    }

    private boolean isReadWrite() {
        return capacity == Limits.READ_WRITE_CAPACITY;
    }

    /** Returns whether a grant ends by itself while its thread waits. */
    public boolean expires() {
        return options.lease().isPresent() && options.renewal() == LockOptions.Renewal.MANUAL;
    }

    /** Returns the clock of a lock that {@link #expires}. The options of a lock are known only with its client. */
    TimeSource time() {
        return (client instanceof LockClient opaque ? opaque.backend() : (LockBackend) client).time();
    }

    /** Returns whether the backend knows that both are of one actor, and so reports their deadlock itself. */
    boolean isOfSameActor(LockPart other) {
        return options.actor().isPresent()
                && options.actor().equals(other.options.actor())
                && client instanceof LockBackend backend
                && backend.capabilities().contains(Capability.DEADLOCK_DETECTION);
    }
}
