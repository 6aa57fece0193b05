package io.claviger.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.claviger.Capability;
import io.claviger.CurrentLeases;
import io.claviger.DistributedReadWriteLock;
import io.claviger.LeaseLostException;
import io.claviger.ReentrantDistributedLock;
import java.util.concurrent.Executors;
import java.util.concurrent.locks.Lock;
import org.junit.jupiter.api.Test;

/** Tests for the reentrant view of a lock (R1, R2, R4). */
@SuppressWarnings("MemberName")
abstract class ReentrantContract extends PoolContract {

    @Test
    final void R1_onlyTheLastUnlockOfAThreadReleases() {
        ReentrantDistributedLock outer = a.lock(name()).asReentrantLock();
        ReentrantDistributedLock inner = a.lock(name()).asReentrantLock();
        assertThat(outer.tryLock()).isTrue();
        assertThat(inner.tryLock()).isTrue();
        assertThat(outer.getHoldCount()).isEqualTo(2);
        assertThat(CurrentLeases.get()).containsExactly(inner.lease());
        assertThat(b.lock(name()).asReentrantLock().tryLock()).isFalse();

        inner.unlock();
        assertTaken(b.lock(name()));
        outer.unlock();
        assertFree(b.lock(name()));
        assertThat(CurrentLeases.get()).isEmpty();
        assertThatThrownBy(outer::unlock).isInstanceOf(IllegalMonitorStateException.class);
    }

    @Test
    final void R1_anotherThreadNeitherEntersNorUnlocks() {
        ReentrantDistributedLock lock = a.lock(name()).asReentrantLock();
        assertThat(lock.tryLock()).isTrue();
        assertThat(call(() -> lock.tryLock() || lock.isHeldByCurrentThread())).isFalse();
        assertThat(failure(new BlockingCall<>(Executors.callable(lock::unlock)).result))
                .isInstanceOf(IllegalMonitorStateException.class);
        assertThat(lock.isHeldByCurrentThread()).isTrue();
        lock.unlock();
    }

    @Test
    final void R1_aWriterCanReadButAReaderCannotWrite() {
        assumeCapability(Capability.READ_WRITE_LOCKS);
        DistributedReadWriteLock both = a.readWriteLock(name());
        Lock read = both.readLock().asReentrantLock();
        Lock write = both.writeLock().asReentrantLock();
        assertThat(write.tryLock()).isTrue();
        assertThat(read.tryLock()).isTrue();
        write.unlock();
        assertThatThrownBy(write::unlock).isInstanceOf(IllegalMonitorStateException.class);
        assertTaken(b.readWriteLock(name()).writeLock());
        read.unlock();

        backend.settle();
        assertThat(read.tryLock()).isTrue();
        assertThatThrownBy(write::lock).isInstanceOf(IllegalStateException.class);
        read.unlock();
        assertFree(b.readWriteLock(name()).writeLock());
    }

    @Test
    final void R4_aThreadDoesNotWaitForItsOwnLock() {
        ReentrantDistributedLock lock = a.lock(name()).asReentrantLock();
        assertThat(lock.tryLock()).isTrue();
        assertThatThrownBy(a.lock(name())::acquire).isInstanceOf(IllegalStateException.class);
        assertThat(a.lock(name()).tryAcquire()).isEmpty();
        lock.unlock();
        assertFree(b.lock(name()));
    }

    @Test
    final void R2_aLostLockIsNotEnteredAgain() {
        ReentrantDistributedLock lock = a.lock(name()).asReentrantLock();
        assertThat(lock.tryLock()).isTrue();
        assertThat(lock.tryLock()).isTrue();
        a.close();
        assertThat(lock.isHeldByCurrentThread()).isFalse();
        assertThatThrownBy(lock::lock).isInstanceOf(LeaseLostException.class);
        lock.unlock();
        assertThatThrownBy(lock::unlock).isInstanceOf(LeaseLostException.class);
        assertThat(lock.getHoldCount()).isZero();
    }
}
