package io.claviger.testkit;

/**
 * Finds loopback ports that stay free while nothing listens on them. Thread-safe.
 *
 * @deprecated It is not part of the contract of a backend, but keeps working. Start servers on port 0, and read the
 *     port from them. Claviger's own tests use the class of this name in the package
 *     {@code io.claviger.testkit.internal}.
 */
@Deprecated(since = "0.3.0")
public final class FreePorts {
    private FreePorts() {}

    /** Returns a TCP port that no other call returns while this process runs. */
    public static int next() {
        return io.claviger.testkit.internal.FreePorts.next();
    }
}
