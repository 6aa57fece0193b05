package io.claviger.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.claviger.DistributedLock;
import io.claviger.Lease;
import io.claviger.LeaseLostException;
import io.claviger.LockClient;
import io.claviger.LockOptions;
import io.claviger.LossReason;
import io.claviger.backend.UserCallbacks;
import io.claviger.local.LocalBackend;
import io.claviger.local.LocalLockSpace;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests tasks under a lock: when their thread must be interrupted, and when not. */
@SuppressWarnings("MemberName")
class RunLockedTest {
    private static final String NAME = "a";

    private final LocalContract locks = new LocalContract();
    private final LockClient client = locks.open();
    private final LockClient other = locks.open();

    /** Callbacks that have not run yet, for a client with late callbacks. */
    private final Queue<Runnable> late = new ArrayDeque<>();

    @AfterEach
    void nobodyIsLeftInterrupted() {
        assertThat(Thread.interrupted()).isFalse();
        locks.space.checkInvariants();
    }

    @Test
    void aTryRunsTheTaskOnlyIfTheLockIsFree() {
        List<String> held = new ArrayList<>();
        DistributedLock lock = client.lock(NAME);
        boolean ran = client.tryRunLocked(lock, lease -> {
            held.add(lease.toString());
            assertThat(client.tryRunLocked(lock, second -> held.add("again"))).isFalse();
        });
        assertThat(ran).isTrue();
        assertThat(held).singleElement().asString().matches("Lease\\[" + NAME + ", token \\d+, HELD]");
    }

    @Test
    void aTaskRunsUnderItsLockAndFreesItAfterwards() throws Exception {
        AtomicBoolean ran = new AtomicBoolean();
        client.runLocked(NAME, lease -> {
            assertThat(other.lock(NAME).tryAcquire()).isEmpty();
            assertThat(lease.isValid()).isTrue();
            ran.set(true);
        });
        assertThat(ran).isTrue();
        assertFree();
    }

    @Test
    void aTaskReturnsItsResult() throws Exception {
        assertThat(client.callLocked(NAME, Lease::name)).isEqualTo(NAME);
        assertFree();
    }

    @Test
    void aTryWithALimitRunsTheTaskIfTheLockBecomesFreeInTime() throws Exception {
        List<String> ran = new ArrayList<>();
        DistributedLock lock = client.lock(NAME);
        Lease held = other.lock(NAME).tryAcquire().orElseThrow();
        assertThat(client.tryRunLocked(lock, Duration.ZERO, lease -> ran.add("taken")))
                .isFalse();
        held.release();
        assertThat(client.tryRunLocked(lock, Duration.ofSeconds(1), lease -> ran.add("free")))
                .isTrue();
        assertThat(ran).containsExactly("free");
        assertFree();
    }

    @Test
    void aTaskFailsWithItsOwnExceptionAndFreesItsLock() {
        assertThatThrownBy(() -> client.runLocked(NAME, lease -> {
                    throw new IOException("disk full");
                }))
                .isInstanceOf(IOException.class)
                .hasMessage("disk full")
                .hasNoSuppressedExceptions();
        assertFree();
    }

    @Test
    void S7_aLossInterruptsTheTask_andIsToldAfterIt() {
        assertThatThrownBy(() -> client.runLocked(NAME, lease -> {
                    assertThat(Thread.currentThread().isInterrupted()).isFalse();
                    locks.revoke(NAME);
                    assertThat(Thread.currentThread().isInterrupted()).isTrue();
                    assertThat(other.lock(NAME).tryAcquire()).isEmpty();
                }))
                .isInstanceOfSatisfying(
                        LeaseLostException.class,
                        lost -> assertThat(lost.reason()).isEqualTo(LossReason.REVOKED));
        // The end of the task confirms the revocation.
        assertFree();
    }

    @Test
    void S7_theTaskIsInterruptedBeforeAnyoneElseIsGrantedTheLock() {
        Duration lease = Duration.ofSeconds(10);
        assertThatThrownBy(() -> client.runLocked(client.lock(NAME, LockOptions.manualLease(lease)), held -> {
                    locks.advance(lease.minusMillis(1));
                    assertThat(Thread.currentThread().isInterrupted()).isTrue();
                    assertThat(other.lock(NAME).tryAcquire()).isEmpty();
                }))
                .isInstanceOf(LeaseLostException.class);
    }

    @Test
    void theOwnExceptionOfATaskWinsOverTheLoss() {
        assertThatThrownBy(() -> client.runLocked(NAME, lease -> {
                    locks.revoke(NAME);
                    throw new IOException("stopped half-way");
                }))
                .isInstanceOf(IOException.class)
                .hasMessage("stopped half-way");
        assertFree();
    }

    @Test
    void theOwnExceptionOfATaskShowsTheLossInItsStackTrace() {
        assertThatThrownBy(() -> client.runLocked(NAME, lease -> {
                    locks.revoke(NAME);
                    throw new IOException("interrupted while waiting for a connection");
                }))
                .isInstanceOf(IOException.class)
                .hasStackTraceContaining("'" + NAME + "' is lost: REVOKED");
        assertThatThrownBy(() -> client.runLocked(NAME, lease -> {
                    locks.revoke(NAME);
                    lease.checkpoint();
                }))
                .isInstanceOf(LeaseLostException.class)
                .hasNoSuppressedExceptions();
    }

    @Test
    void anInterruptByTheLossThatTheTaskLetPassIsToldAsTheLoss() {
        assertThatThrownBy(() -> client.runLocked(NAME, lease -> {
                    locks.revoke(NAME);
                    new CountDownLatch(1).await();
                }))
                .isInstanceOfSatisfying(LeaseLostException.class, lost -> {
                    assertThat(lost.reason()).isEqualTo(LossReason.REVOKED);
                    assertThat(lost.getSuppressed()).hasOnlyElementsOfType(InterruptedException.class);
                });
        assertFree();
    }

    @Test
    void aLossThatIsToldAfterTheTaskHitsNobody() throws Exception {
        lateClient().runLocked(NAME, Lease::release);
        late.forEach(Runnable::run);
        assertThat(Thread.currentThread().isInterrupted()).isFalse();
        assertThatThrownBy(() -> lateClient().runLocked(NAME, lease -> {
                    locks.revoke(NAME);
                    // Ends the wait for the listeners, which run below.
                    Thread.currentThread().interrupt();
                }))
                .isInstanceOf(LeaseLostException.class);
        assertThat(Thread.interrupted()).isTrue();
        assertThat(late).isNotEmpty();
        late.forEach(Runnable::run);
        assertThat(Thread.currentThread().isInterrupted()).isFalse();
    }

    @Test
    void theListenersOfALostLeaseHaveReturnedBeforeTheCallerContinues() {
        LockClient withThreads =
                LockClient.over(new LocalBackend(locks.space, UserCallbacks.defaultExecutor(), () -> {}));
        Thread caller = Thread.currentThread();
        AtomicBoolean returned = new AtomicBoolean();
        assertThatThrownBy(() -> withThreads.runLocked(NAME, lease -> {
                    lease.onLost(reason -> {
                        // The caller waits for this listener, and for nothing else. It does so for only a second,
                        // which the loading of Awaitility could use up on a busy machine.
                        while (caller.getState() != Thread.State.TIMED_WAITING) {
                            Thread.onSpinWait();
                        }
                        returned.set(true);
                    });
                    locks.revoke(NAME);
                }))
                .isInstanceOf(LeaseLostException.class);
        assertThat(returned).isTrue();
        assertFree();
    }

    @Test
    void aTaskMayReleaseItsLockItself() throws Exception {
        client.runLocked(NAME, lease -> {
            lease.release();
            assertFree();
        });
        assertFree();
    }

    @Test
    void aTaskMayHandItsLockOff() throws Exception {
        String[] text = {""};
        client.runLocked(NAME, lease -> text[0] = lease.handOff());
        assertThat(other.lock(NAME).tryAcquire()).isEmpty();
        other.adopt(text[0]).release();
        assertFree();
    }

    @Test
    void anInterruptByOthersIsLeftAlone() throws Exception {
        client.runLocked(NAME, lease -> Thread.currentThread().interrupt());
        assertThat(Thread.interrupted()).isTrue();
        assertFree();
    }

    @Test
    void whoeverIsInterruptedBeforehandDoesNotRunTheTask() {
        AtomicBoolean ran = new AtomicBoolean();
        Lease held = other.lock(NAME).tryAcquire().orElseThrow();
        Thread.currentThread().interrupt();
        assertThatThrownBy(() -> client.runLocked(NAME, lease -> ran.set(true)))
                .isInstanceOf(InterruptedException.class);
        assertThat(ran).isFalse();
        held.release();
        assertFree();
    }

    private LockClient lateClient() {
        LocalLockSpace space = locks.space;
        return LockClient.over(new LocalBackend(space, late::add, () -> {}));
    }

    private void assertFree() {
        other.lock(NAME).tryAcquire().orElseThrow().release();
        assertThat(locks.space).isNotNull();
    }
}
