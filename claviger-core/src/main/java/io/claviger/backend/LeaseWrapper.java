package io.claviger.backend;

import io.claviger.Lease;
import java.util.Optional;

/**
 * The base of a lease that adds behaviour to another one. It lets the client find the lease of the backend.
 *
 * <p>Internal; may change in any release.
 */
public abstract class LeaseWrapper {
    private final Lease wrapped;

    protected LeaseWrapper(Lease wrapped) {
        this.wrapped = wrapped;
    }

    /** Returns the lease behind all wrappers. */
    public static Lease innermost(Lease lease) {
        return lease instanceof LeaseWrapper wrapper ? innermost(wrapper.wrapped) : lease;
    }

    static Optional<Lease> wrappedBy(Lease lease) {
        return lease instanceof LeaseWrapper wrapper ? Optional.of(wrapper.wrapped) : Optional.empty();
    }
}
