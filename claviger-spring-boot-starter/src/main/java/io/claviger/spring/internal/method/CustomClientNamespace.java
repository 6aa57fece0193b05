package io.claviger.spring.internal.method;

import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.internal.holds.LockNamespace;
import io.claviger.spi.TimeSource;

/** The namespace of an application's own {@link LockClient} whose locks hide their backend. */
public record CustomClientNamespace(LockClient client) implements LockNamespace {
    @Override
    public TimeSource time() {
        return client.backend().time();
    }

    /** Such a client may have changed the name. */
    @Override
    public String grantedName(String requested, Lease lease) {
        return lease.name();
    }
}
