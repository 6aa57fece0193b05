package io.claviger.internal.holds;

import io.claviger.Lease;
import io.claviger.spi.LockBackend;
import io.claviger.spi.TimeSource;
import java.util.Optional;

/**
 * The scope in which a name identifies one lock: two requests can share a grant only if their namespaces are equal. It
 * is normally a backend. If an implementation of the API hides its backend, it is that client or that single lock.
 */
public interface LockNamespace {
    /** Returns the namespace of all locks of a backend. */
    static LockNamespace of(LockBackend backend) {
        return new OfBackend(backend);
    }

    /** Returns the backend; empty if it is hidden. */
    default Optional<LockBackend> knownBackend() {
        return Optional.empty();
    }

    /** Returns the clock by which leases expire. */
    TimeSource time();

    /** Returns the name under which a grant counts. */
    default String grantedName(String requested, Lease lease) {
        return requested;
    }

    /** The namespace of a backend, behind all its listeners. */
    record OfBackend(LockBackend backend) implements LockNamespace {
        @Override
        public Optional<LockBackend> knownBackend() {
            return Optional.of(backend);
        }

        @Override
        public TimeSource time() {
            return backend.time();
        }
    }
}
