package io.claviger.engine;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests the copy of the locks that is made in steps. */
class IncrementalLockCopyTest {
    private final LockMachine machine = new LockMachine(1, 42);
    private long keys;
    private long nowNanos;

    @BeforeEach
    void openSessions() {
        for (long session = 1; session <= 2; session++) {
            apply(new Command.OpenSession(
                    session, SessionKind.CONNECTION, 0, new OwnerKey(1, session), "client " + session));
        }
    }

    private void apply(Command command) {
        machine.apply(machine.lastIndex() + 1, nowNanos, command);
    }

    private OwnerKey acquire(long session, String name) {
        OwnerKey key = new OwnerKey(9, ++keys);
        apply(new Command.Acquire(Origin.unnumbered(session), name, key, 1, 1, 0, Command.Waiting.QUEUE));
        return key;
    }

    private IncrementalLockCopy copy(boolean contended) {
        IncrementalLockCopy copy = machine.startCopy(contended);
        assertThat(copy.advance()).isTrue();
        return copy;
    }

    @Test
    void aCopyHasTheLocksWithWaitersOrAll() {
        acquire(1, "a");
        assertThat(copy(true).stream()).isEmpty();
        nowNanos = Duration.ofSeconds(3).toNanos();
        acquire(2, "a");
        nowNanos = Duration.ofSeconds(7).toNanos();
        acquire(2, "b");

        LockSummary contended = new LockSummary("a", 1, "client 1", 7, 1, 4);
        assertThat(copy(true).stream()).containsExactly(contended);
        assertThat(copy(true).waitingSessions()).containsExactly(2L);
        assertThat(copy(false).stream())
                .containsExactlyInAnyOrder(contended, new LockSummary("b", 1, "client 2", 0, 0, 0));
    }

    @Test
    void aLockThatBecameFreeIsLeftOut() {
        OwnerKey key = acquire(1, "a");
        IncrementalLockCopy copy = machine.startCopy(false);
        apply(new Command.Release(Origin.unnumbered(1), key));
        assertThat(copy.advance()).isTrue();
        assertThat(copy.size()).isZero();
    }

    @Test
    void aStepIsLimited_andTheGrowthOfTheTableLosesNoLock() {
        int locks = IncrementalLockCopy.STEP + 1;
        for (int i = 0; i < locks; i++) {
            acquire(1, "old " + i);
        }
        IncrementalLockCopy copy = machine.startCopy(false);
        assertThat(copy.advance()).isFalse();
        assertThat(copy.size()).isEqualTo(IncrementalLockCopy.STEP);

        for (int i = 0; i < locks; i++) {
            acquire(2, "new " + i);
        }
        assertThat(copy.advance()).isTrue();
        assertThat(copy.stream().map(LockSummary::name))
                .hasSize(locks)
                .doesNotHaveDuplicates()
                .allMatch(name -> name.startsWith("old"));
    }
}
