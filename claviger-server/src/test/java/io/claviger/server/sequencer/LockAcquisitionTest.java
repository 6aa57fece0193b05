package io.claviger.server.sequencer;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.engine.Command;
import io.claviger.engine.Event;
import io.claviger.engine.Origin;
import io.claviger.engine.OwnerKey;
import io.claviger.engine.SessionKind;
import io.claviger.server.InlineSequencer;
import io.netty.channel.embedded.EmbeddedChannel;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests waiting requests with an engine that answers late. Session 1 holds the lock with key 1, and session 2 requests
 * it with key 2.
 */
class LockAcquisitionTest {
    private static final long SECOND = TimeUnit.SECONDS.toNanos(1);

    private final InlineSequencer sequencer = new InlineSequencer();
    private final EmbeddedChannel time = new EmbeddedChannel();
    private final List<String> told = new ArrayList<>();
    private final Map<OwnerKey, LockAcquisition> waiting = new HashMap<>();
    private final LockAcquisition request =
            new LockAcquisition(sequencer::submit, new StateMachineLoop(time.eventLoop()), waiting, 2, new Outcome());

    @BeforeEach
    void lockIsHeld() {
        time.freezeTime();
        for (long session = 1; session <= 2; session++) {
            sequencer.submit(
                    new Command.OpenSession(session, SessionKind.CONNECTION, 0, new OwnerKey(0, session), "test"));
        }
        sequencer.submit(acquire(1));
        sequencer.subscribe(2, notice -> {
            LockAcquisition waiter = notice instanceof Event.Granted granted ? waiting.get(granted.key()) : null;
            if (waiter != null) {
                waiter.granted((Event.Granted) notice);
            }
        });
        sequencer.answerLate();
    }

    @Test
    void S9_aRequestThatIsCancelledBeforeItsAnswerLeavesNothing() {
        request.start(acquire(2), Long.MAX_VALUE);
        request.cancelled();
        sequencer.turn();
        assertThat(sequencer.machine.claimCount(2)).isZero();
        assertThat(told).isEmpty();
    }

    @Test
    void S9_aGrantThatCrossesACancelIsGivenBack() {
        sequencer.submit(release(1));
        request.start(acquire(2), Long.MAX_VALUE);
        request.cancelled();
        sequencer.turn();
        assertThat(sequencer.machine.claimCount()).isZero();
        assertThat(told).isEmpty();
    }

    @Test
    void S9_aGrantThatMeetsTheWaitLimitIsTold() {
        request.start(acquire(2), SECOND);
        sequencer.turn();
        // The session gets no notice now, so only the reply to the withdrawal reports the grant.
        sequencer.unsubscribe(2);
        sequencer.submit(release(1));
        time.advanceTimeBy(SECOND, TimeUnit.NANOSECONDS);
        time.runScheduledPendingTasks();
        sequencer.turn();
        assertThat(told).containsExactly("granted");
        assertThat(sequencer.machine.isHeld(2, new OwnerKey(0, 2))).isTrue();
    }

    @Test
    void L5_theWaitLimitLeavesNothing() {
        request.start(acquire(2), SECOND);
        sequencer.turn();
        time.advanceTimeBy(SECOND, TimeUnit.NANOSECONDS);
        time.runScheduledPendingTasks();
        sequencer.turn();
        assertThat(told).containsExactly("not granted");
        assertThat(sequencer.machine.claimCount(2)).isZero();
    }

    private static Command.Acquire acquire(long session) {
        return new Command.Acquire(
                Origin.unnumbered(session), "a", new OwnerKey(0, session), 1, 1, 0, Command.Waiting.QUEUE);
    }

    private static Command release(long session) {
        return new Command.Release(Origin.unnumbered(session), new OwnerKey(0, session));
    }

    private final class Outcome implements LockAcquisition.OutcomeListener {
        @Override
        public void granted(Event.Granted granted) {
            told.add("granted");
        }

        @Override
        public void notGranted() {
            told.add("not granted");
        }

        @Override
        public void refused(Event.Reply response) {
            told.add("refused");
        }

        @Override
        public void ended(LockAcquisition.WaitEndReason ending) {
            told.add("ended");
        }

        @Override
        public void unknown() {
            told.add("unknown");
        }
    }
}
