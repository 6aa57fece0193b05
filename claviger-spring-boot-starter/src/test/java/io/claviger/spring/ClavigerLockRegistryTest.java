package io.claviger.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.claviger.CurrentLeases;
import io.claviger.Lease;
import io.claviger.LeaseLostException;
import io.claviger.LossReason;
import io.claviger.RejectedException;
import io.claviger.test.TestLocks;
import java.time.Duration;
import java.util.ConcurrentModificationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.springframework.integration.support.locks.DistributedLock;

/** The rules of Spring Integration for a distributed lock registry. */
@Timeout(120)
@SuppressWarnings("LockNotBeforeTry") // The tests look at a lock between its calls.
class ClavigerLockRegistryTest {
    private static final Duration LIFE = Duration.ofMinutes(10);

    @RegisterExtension
    final TestLocks locks = new TestLocks();

    private final ClavigerLockRegistry registry = new ClavigerLockRegistry(locks.client());
    private final DistributedLock lock = registry.obtain("a");

    private boolean isFreeForOtherThreads() {
        return CompletableFuture.supplyAsync(() -> {
                    Lock other = registry.obtain("a");
                    boolean free = other.tryLock();
                    if (free) {
                        other.unlock();
                    }
                    return free;
                })
                .join();
    }

    @Test
    void aLockIsReentrantInItsThread() throws InterruptedException {
        lock.lock();
        registry.obtain("a").lockInterruptibly();
        assertThat(registry.obtain("a").tryLock(0, TimeUnit.SECONDS)).isTrue();
        assertThat(isFreeForOtherThreads()).isFalse();
        lock.unlock();
        lock.unlock();
        assertThat(isFreeForOtherThreads()).isFalse();
        lock.unlock();
        assertThat(isFreeForOtherThreads()).isTrue();
    }

    @Test
    void onlyTheOwnerCanUnlockAndRenew() {
        lock.lock();
        CompletableFuture.runAsync(() -> {
                    assertThatThrownBy(lock::unlock)
                            .isInstanceOf(IllegalMonitorStateException.class)
                            .hasMessage("this thread does not own the lock 'a'");
                    assertThatThrownBy(() -> registry.renewLock("a")).isInstanceOf(IllegalMonitorStateException.class);
                })
                .join();
        lock.unlock();
        assertThatThrownBy(lock::unlock).isInstanceOf(IllegalMonitorStateException.class);
    }

    @Test
    void aWaitingThreadGetsTheLockAfterTheOwner() throws Exception {
        lock.lock();
        CompletableFuture<Boolean> waiting = CompletableFuture.supplyAsync(() -> {
            registry.obtain("a").lock();
            registry.obtain("a").unlock();
            return true;
        });
        assertThat(registry.obtain("b").tryLock(LIFE, LIFE)).isTrue();
        registry.obtain("b").unlock();
        lock.unlock();
        assertThat(waiting.join()).isTrue();
    }

    @Test
    void aLockWithoutATimeToLiveNeedsNoRenewal() {
        lock.lock();
        locks.advance(Duration.ofDays(1));
        registry.renewLock("a", LIFE);
        locks.advance(Duration.ofDays(1));
        assertThatCode(lock::unlock).doesNotThrowAnyException();
    }

    @Test
    void aRenewalRestartsTheTimeToLive() {
        lock.lock(LIFE);
        locks.advance(LIFE.dividedBy(2));
        registry.renewLock("a");
        locks.advance(LIFE.dividedBy(2));
        registry.renewLock("a", LIFE.multipliedBy(3));
        locks.advance(LIFE.multipliedBy(2));
        // A nested call can lengthen the time, but not shorten it.
        registry.obtain("a").lock(LIFE.multipliedBy(2));
        registry.obtain("a").lock(LIFE);
        locks.advance(LIFE.plusSeconds(1));
        lock.unlock();
        lock.unlock();
        assertThatCode(lock::unlock).doesNotThrowAnyException();
    }

    @Test
    void anExpiredLockIsReportedToItsOwner() {
        lock.lock(LIFE);
        locks.advance(LIFE);
        assertThat(isFreeForOtherThreads()).isTrue();
        assertThatThrownBy(() -> registry.renewLock("a")).isInstanceOf(LeaseLostException.class);
        assertThatThrownBy(lock::unlock)
                .isInstanceOf(ConcurrentModificationException.class)
                .hasCauseInstanceOf(LeaseLostException.class);
        lock.lock();
        assertThatCode(lock::unlock).doesNotThrowAnyException();
    }

    @Test
    void anExpiredLockIsRequestedAgain() {
        lock.lock(LIFE);
        locks.advance(LIFE);
        try (Lease next = locks.client().lock("a").tryAcquire().orElseThrow()) {
            assertThat(lock.tryLock()).isFalse();
            assertThat(next.isValid()).isTrue();
        }
        assertThat(lock.tryLock()).isTrue();
        lock.unlock();
        assertThat(isFreeForOtherThreads()).isTrue();
        assertThatThrownBy(lock::unlock).isInstanceOf(ConcurrentModificationException.class);
    }

    @Test
    void aThreadRemembersOnlyItsLatestExpiredLocks() {
        for (int i = 0; i < 200; i++) {
            registry.obtain(i).lock(LIFE);
            locks.advance(LIFE);
        }
        assertThatThrownBy(registry.obtain(0)::unlock).isInstanceOf(IllegalMonitorStateException.class);
        assertThatThrownBy(registry.obtain(150)::unlock).isInstanceOf(ConcurrentModificationException.class);
    }

    @Test
    void anInterruptEndsOnlyTheCallsThatAllowIt() {
        Thread.currentThread().interrupt();
        assertThatThrownBy(lock::lockInterruptibly).isInstanceOf(InterruptedException.class);
        assertThat(Thread.currentThread().isInterrupted()).isFalse();
        Thread.currentThread().interrupt();
        lock.lock();
        assertThat(Thread.interrupted()).isTrue();
        lock.unlock();
    }

    @Test
    void aPermitOfASemaphoreIsNotTheLock() {
        Lock permit = locks.client().semaphore("a", 2).asReentrantLock();
        permit.lock();
        assertThatThrownBy(lock::tryLock).isInstanceOf(RejectedException.class);
        permit.unlock();
    }

    @Test
    void fencesSeeTheLock() {
        lock.lock();
        assertThat(CurrentLeases.get())
                .singleElement()
                .satisfies(lease -> assertThat(lease.name()).isEqualTo("a"));
        locks.lose("a", LossReason.REVOKED);
        assertThatThrownBy(lock::lock).isInstanceOf(LeaseLostException.class);
        assertThatThrownBy(lock::unlock).isInstanceOf(ConcurrentModificationException.class);
        assertThat(CurrentLeases.get()).isEmpty();
    }
}
