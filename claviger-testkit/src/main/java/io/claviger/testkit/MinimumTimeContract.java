package io.claviger.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.claviger.Capability;
import io.claviger.Lease;
import io.claviger.LockOptions;
import io.claviger.MultiLock;
import io.claviger.NotHoldingException;
import io.claviger.kv.KeyValueStore;
import io.claviger.kv.Value;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Tests for minimum times: permits stay taken until their minimum time has passed, even if the grant ends earlier (S15). */
@SuppressWarnings("MemberName")
abstract class MinimumTimeContract extends GuardedWriteContract {

    /** Returns options with a minimum time as long as the leases of the tests. */
    private LockOptions atLeast() {
        return LockOptions.atLeast(lease());
    }

    /** Checks a lock whose minimum time starts now. */
    private void assertFreeWhenItsTimeHasPassed() {
        advance(90);
        assertTaken(c.lock(name()));
        advance(30);
        assertFree(c.lock(name()));
    }

    @Test
    final void S15_releasedLockStaysTakenForTheRestOfItsTime() {
        assumeTimeControl();
        take(a.lock(name(), atLeast())).release();
        assertTaken(a.lock(name()));
        assertFreeWhenItsTimeHasPassed();
    }

    @Test
    final void S15_lockOfAClosedClientStaysTakenForTheRestOfItsTime() {
        assumeTimeControl();
        take(a.lock(name(), atLeast()));
        a.close();
        assertFreeWhenItsTimeHasPassed();
    }

    @Test
    final void S15_lostLockStaysTakenForTheRestOfItsTime() {
        assumeTimeControl();
        take(a.lock(name(), manual().withAtLeast(lease().multipliedBy(2))));
        advance(100);
        assertFreeWhenItsTimeHasPassed();
    }

    @Test
    final void S15_lockThatWasHeldLongerIsFreeAtOnce() {
        assumeTimeControl();
        Lease lease = take(a.lock(name(), atLeast()));
        advance(120);
        assertTaken(b.lock(name()));
        lease.release();
        assertFree(b.lock(name()));
    }

    @Test
    final void S15_waiterIsGrantedWhenTheTimeHasPassed() {
        assumeTimeControl();
        Lease lease = take(a.lock(name(), atLeast()));
        CompletableFuture<Lease> waiting = queue(b.lock(name()));
        CompletableFuture<Lease> neighbour = queue(a.lock(name()));
        lease.release();
        advance(90);
        assertWaiting(waiting);
        assertWaiting(neighbour);
        advance(30);
        await(CompletableFuture.anyOf(waiting, neighbour));
    }

    @Test
    final void S15_timeCountsFromTheGrant() {
        assumeTimeControl();
        Lease holder = take(a.lock(name()));
        CompletableFuture<Lease> waiting = queue(b.lock(name(), atLeast()));
        advance(50);
        holder.release();
        await(waiting).release();
        assertFreeWhenItsTimeHasPassed();
    }

    @Test
    final void S15_unusedLockIsFreeAtOnce() {
        take(a.lock(name(), atLeast())).closeUnused();
        assertFree(b.lock(name()));
    }

    @Test
    final void S15_unusedLockIsFreeAtOnceAlsoIfItWasLost() {
        assumeTimeControl();
        Lease lost = take(a.lock(name(), manual().withAtLeast(lease().multipliedBy(3))));
        advance(120);
        assertThat(lost.isValid()).isFalse();
        assertTaken(b.lock(name()));
        lost.closeUnused();
        assertFree(b.lock(name()));
    }

    @Test
    final void S15_multiLockThatFailsHalfWayLeavesTheFirstLockFree() {
        take(b.lock(name("2")));
        MultiLock multi = MultiLock.of(a.lock(name("1"), atLeast()), a.lock(name("2"), atLeast()));
        assertThat(call(() -> multi.acquire(Duration.ZERO))).isEmpty();
        assertFree(c.lock(name("1")));
    }

    @Test
    final void S15_permitsOfASemaphoreStayTakenToo() {
        assumeCapability(Capability.SEMAPHORES);
        assumeTimeControl();
        take(a.semaphore(name(), 3, atLeast()).permits(2)).release();
        advance(90);
        assertTaken(b.semaphore(name(), 3).permits(2));
        assertFree(b.semaphore(name(), 3));
        advance(30);
        assertFree(b.semaphore(name(), 3).permits(3));
    }

    @Test
    final void S15_writerAndReadersStayToo() {
        assumeCapability(Capability.READ_WRITE_LOCKS);
        assumeTimeControl();
        take(a.readWriteLock(name(), atLeast()).writeLock()).release();
        assertTaken(b.readWriteLock(name()).readLock());
        advance(120);
        take(a.readWriteLock(name(), atLeast()).readLock()).release();
        assertTaken(b.readWriteLock(name()).writeLock());
        assertFree(b.readWriteLock(name()).readLock());
        advance(120);
        assertFree(b.readWriteLock(name()).writeLock());
    }

    @Test
    final void S15_timeGoesOnThroughAHandOff() {
        assumeCapability(Capability.HAND_OFF);
        assumeTimeControl();
        String text = take(a.lock(name(), atLeast())).handOff();
        b.adopt(text).release();
        assertFreeWhenItsTimeHasPassed();
    }

    @Test
    final void K3_grantThatHasEndedGuardsNothingWhileItsTimeRunsOn() {
        assumeCapability(Capability.KEY_VALUE);
        assumeTimeControl();
        Lease lease = take(a.lock(name(), atLeast()));
        KeyValueStore guarded = b.keyValues().ifHolding(name(), lease.token());
        guarded.put(name("data"), Value.text("held"));
        lease.release();
        assertThatThrownBy(() -> guarded.put(name("data"), Value.text("released")))
                .isInstanceOf(NotHoldingException.class);
    }
}
