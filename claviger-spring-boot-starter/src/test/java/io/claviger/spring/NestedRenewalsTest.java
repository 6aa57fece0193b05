package io.claviger.spring;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.CurrentLeases;
import io.claviger.Lease;
import io.claviger.LockOptions;
import io.claviger.test.TestLocks;
import java.time.Duration;
import java.util.concurrent.locks.Lock;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests the renewal with which a nested call begins, shortly before the time to live of the outer call ends. */
@SuppressWarnings("LockNotBeforeTry") // The tests look at a lock between its calls.
class NestedRenewalsTest {
    private static final Duration LIFE = Duration.ofMinutes(10);

    @RegisterExtension
    final TestLocks locks = new TestLocks();

    private final ClavigerLockRegistry registry = new ClavigerLockRegistry(locks.client());

    private Duration validityInNestedCall(LockOptions options) {
        Lock inner = locks.client().lock("a", options).asReentrantLock();
        registry.obtain("a").lock(LIFE);
        Lease lease = CurrentLeases.get().get(0);
        locks.advance(LIFE.minusMinutes(1));
        inner.lock();
        Duration validity = lease.validity();
        inner.unlock();
        registry.obtain("a").unlock();
        return validity;
    }

    @Test
    void R5_aNestedCallWithoutALeaseRestartsTheLease() {
        assertThat(validityInNestedCall(LockOptions.DEFAULT)).isGreaterThan(LIFE.minusMinutes(1));
    }

    @Test
    void aNestedCallWithALongerLeaseGetsIt() {
        assertThat(validityInNestedCall(LockOptions.manualLease(LIFE.multipliedBy(2))))
                .isGreaterThan(LIFE);
    }
}
