package io.claviger.testkit;

import io.claviger.Capability;
import io.claviger.LockClient;
import io.claviger.kv.KeyValueStore;
import java.time.Duration;
import java.util.Set;
import org.opentest4j.TestAbortedException;

/** The backend under test, as {@link LockClientContract} uses it. Each instance is an empty space of locks, created for one test. */
public interface ContractBackend extends AutoCloseable {

    /** Opens another client of this space. The suite closes the client. */
    LockClient open();

    /** Returns the backend's capabilities. Tests that need another capability are skipped, with a message that names it. */
    Set<Capability> capabilities();

    /** Returns whether pools are tested. Override it together with {@link io.claviger.spi.LockBackend#hasPools}. */
    default boolean hasPools() {
        return capabilities().containsAll(Set.of(Capability.FIFO_QUEUE, Capability.SEMAPHORES, Capability.KEY_VALUE));
    }

    /**
     * Lets time pass, for clients and for the server or table that stores the locks: advances a {@link io.claviger.test.VirtualTime}, or sleeps. Without
     * this method, the tests that need it are skipped. The whole suite lets 64 leases pass. It checks locks at 90 and at 120 percent of a
     * lease.
     *
     * <p>If clients and a remote server share a virtual clock, advance it in steps of a hundredth of a lease, and settle after each step.
     * Otherwise renewals and losses would arrive too late.
     */
    default void advance(Duration by) {
        throw new TestAbortedException("skipped: this backend cannot let time pass");
    }

    /** Returns the maximum length of a record's key in UTF-8 bytes: at least 1,024. */
    default int maxKeyBytes() {
        return 3 * KeyValueStore.MAX_KEY_LENGTH;
    }

    /** Revokes the grants of a name. Each ends as soon as its holder confirms. Without this method, its tests are skipped. */
    default void revoke(String name) {
        throw new TestAbortedException("skipped: this backend cannot revoke");
    }

    /**
     * Waits until all effects of earlier calls have arrived, and their effects in turn. These are requests, withdrawals and releases at the
     * server; responses, grants and losses at the clients; and calls of listeners. The suite settles before each step
     * that depends on them: a position in the queue, a try, or the passing of time. If all effects happen within the
     * call, there is nothing to do.
     *
     * <p>If a remote backend's clients send in order, it can make three round trips on each open client. That is enough
     * for grants that crossed a withdrawal to be released.
     */
    default void settle() {}

    /** Returns the length of the leases in the tests. A backend that sleeps should choose a short lease, but well above its delays. */
    default Duration lease() {
        return Duration.ofSeconds(10);
    }

    /** Returns the timeout for an expected event, after which a test fails. */
    default Duration patience() {
        return Duration.ofSeconds(10);
    }

    /** Closes the space. All its clients are already closed. */
    @Override
    default void close() {}
}
