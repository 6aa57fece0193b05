package io.claviger.server.durable;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.engine.Command;
import io.claviger.engine.Command.Renewing;
import io.claviger.engine.Command.Waiting;
import io.claviger.engine.EngineObserver;
import io.claviger.engine.Event;
import io.claviger.engine.LockMachine;
import io.claviger.engine.Origin;
import io.claviger.engine.OwnerKey;
import io.claviger.engine.SessionKind;
import io.claviger.test.VirtualTime;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.function.Function;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests what a server does with the sessions of an earlier server, in virtual time. */
class OrphanedSessionReaperTest {
    private final VirtualTime time = new VirtualTime();
    private final ArrayDeque<Runnable> turns = new ArrayDeque<>();
    private final MemoryLog log = new MemoryLog();
    private ReplicatedSequencer sequencer = start();

    private ReplicatedSequencer start() {
        try {
            return LogRecovery.start(
                    turns::add, () -> true, time, log, Duration.ofMinutes(10), broken -> {}, EngineObserver.NONE);
        } catch (IOException failed) {
            throw new AssertionError(failed);
        }
    }

    @BeforeEach
    void open() {
        turn();
        connect(1);
    }

    private void failOver() {
        log.shared = true;
        restart();
    }

    private void restart() {
        sequencer.resign();
        sequencer = start();
        turn();
    }

    private void turn() {
        while (!turns.isEmpty()) {
            turns.remove().run();
        }
    }

    private void passSeconds(int seconds) {
        for (int i = 0; i < 4 * seconds; i++) {
            time.advance(Duration.ofMillis(250));
            turn();
        }
    }

    private Event.Reply answer(Command command) {
        var reply = sequencer.submit(command).toCompletableFuture();
        turn();
        assertThat(reply).isCompleted();
        return reply.join();
    }

    private <T> T look(Function<LockMachine, T> question) {
        return sequencer.query(question).toCompletableFuture().join();
    }

    private boolean isTaken(String name) {
        return look(machine -> machine.isInUse(name));
    }

    private void connect(long session) {
        answer(new Command.OpenSession(session, SessionKind.CONNECTION, 0, new OwnerKey(1, session), "client"));
    }

    private static OwnerKey key(long session, String name) {
        return new OwnerKey(session, name.hashCode());
    }

    private void acquire(long session, String name, int leaseSeconds, Renewing renewing) {
        long lease = Duration.ofSeconds(leaseSeconds).toNanos();
        answer(new Command.Acquire(
                Origin.unnumbered(session), name, key(session, name), 1, 1, lease, Waiting.QUEUE, renewing, ""));
    }

    @ParameterizedTest
    @EnumSource
    void S17_aGrantStaysUntilItsLeaseHasPassed(Renewing renewing) {
        acquire(1, "leased", 60, renewing);
        failOver();
        passSeconds(59);
        assertThat(isTaken("leased")).isTrue();
        passSeconds(3);
        assertThat(isTaken("leased")).isFalse();
        assertThat(look(LockMachine::sessionCount)).isZero();
    }

    @Test
    void S17_anotherConnectionRenewsAndReleasesTheGrant() {
        acquire(1, "leased", 30, Renewing.BY_KEY);
        failOver();
        connect(2);
        for (int i = 0; i < 5; i++) {
            passSeconds(25);
            assertThat(answer(new Command.Renew(Origin.unnumbered(2), key(1, "leased"), 0)))
                    .isInstanceOf(Event.Renewed.class);
        }
        answer(new Command.Release(Origin.unnumbered(2), key(1, "leased")));
        passSeconds(2);
        assertThat(look(LockMachine::sessionCount)).isOne();
    }

    @Test
    void S18_L3_aGrantWithoutALeaseStaysForTwentySeconds_alsoBesideOneWithALease() {
        connect(2);
        acquire(1, "alone", 0, Renewing.BY_KEY);
        acquire(2, "beside", 0, Renewing.BY_KEY);
        acquire(2, "leased", 60, Renewing.BY_KEY);
        failOver();
        passSeconds(19);
        assertThat(look(LockMachine::lockCount)).isEqualTo(3);
        passSeconds(2);
        assertThat(look(LockMachine::lockCount)).isOne();
        assertThat(isTaken("leased")).isTrue();
    }

    @Test
    void S17_L3_afterTheRestartOfASingleServer_onlyGrantsWithALeaseStay() {
        connect(2);
        acquire(1, "alone", 0, Renewing.BY_KEY);
        acquire(2, "beside", 0, Renewing.BY_KEY);
        acquire(2, "leased", 60, Renewing.BY_KEY);
        restart();
        assertThat(look(LockMachine::lockCount)).isOne();
        passSeconds(59);
        assertThat(isTaken("leased")).isTrue();
        passSeconds(3);
        assertThat(look(LockMachine::sessionCount)).isZero();
    }

    @Test
    void S17_S18_repeatedFailoversEndNoGrantEarly() {
        acquire(1, "plain", 0, Renewing.BY_KEY);
        acquire(1, "leased", 90, Renewing.BY_KEY);
        for (int i = 0; i < 4; i++) {
            failOver();
            passSeconds(15);
            assertThat(look(LockMachine::lockCount)).isEqualTo(2);
        }
        passSeconds(29);
        assertThat(isTaken("plain")).isFalse();
        assertThat(isTaken("leased")).isTrue();
    }

    @Test
    void S17_S18_aServerThatStopsLeavesTheGrantsToTheNextOne() {
        acquire(1, "plain", 0, Renewing.BY_KEY);
        acquire(1, "leased", 60, Renewing.BY_KEY);
        sequencer.keepSessions();
        answer(new Command.EndSession(Origin.unnumbered(1)));
        failOver();
        assertThat(look(LockMachine::lockCount)).isEqualTo(2);
    }

    @Test
    void L3_waitersEndAtOnce_soThatNoLockGoesToThem() {
        connect(2);
        acquire(1, "wanted", 3, Renewing.BY_KEY);
        acquire(2, "wanted", 60, Renewing.BY_KEY);
        failOver();
        assertThat(look(LockMachine::waiterCount)).isZero();
        passSeconds(5);
        assertThat(isTaken("wanted")).isFalse();
        assertThat(look(LockMachine::sessionCount)).isZero();
    }
}
