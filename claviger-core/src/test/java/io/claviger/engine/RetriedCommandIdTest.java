package io.claviger.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.engine.Command.Waiting;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests what the state tells about a command that a full server does not apply. */
class RetriedCommandIdTest {
    private static final OwnerKey KEY = new OwnerKey(1, 1);
    private static final OwnerKey OTHER_KEY = new OwnerKey(1, 2);

    private final LockMachine machine = new LockMachine(1, 42);

    @BeforeEach
    void open() {
        apply(new Command.OpenSession(1, SessionKind.CONNECTION, 0, new OwnerKey(9, 1), ""));
        apply(new Command.OpenSession(2, SessionKind.KEPT, 0, new OwnerKey(9, 2), ""));
    }

    private Event apply(Command command) {
        return machine.apply(machine.lastIndex() + 1, 0, command).get(0);
    }

    private static Command acquire(Origin origin, String name, OwnerKey key) {
        return new Command.Acquire(origin, name, key, 1, 1, 0, Waiting.QUEUE);
    }

    private Optional<Event> replyTo(Command command) {
        return machine.replyTo(machine.asRetry(command)).map(Event.class::cast);
    }

    @Test
    void S8_aNumberedCommandGetsItsFirstReply_andANewOneGetsNone() {
        Command first = acquire(new Origin(1, 1, 1, 0), "a", KEY);
        assertThat(replyTo(first)).isEmpty();
        Event granted = apply(first);
        Command release = new Command.Release(new Origin(1, 1, 2, 0), KEY);
        assertThat(replyTo(first)).contains(granted);
        assertThat(replyTo(release)).isEmpty();

        Event released = apply(release);

        assertThat(replyTo(release)).contains(released);
    }

    @Test
    void S8_anUnnumberedRequestIsKnownByItsKey_whileItsClaimLasts() {
        Command request = acquire(Origin.unnumbered(1), "a", KEY);
        assertThat(replyTo(request)).isEmpty();
        Event granted = apply(request);
        assertThat(replyTo(request)).contains(granted);
        assertThat(replyTo(acquire(Origin.unnumbered(1), "another name", KEY))).isEmpty();

        RetriedCommandId retry = machine.asRetry(request);
        apply(new Command.Release(Origin.unnumbered(1), KEY));

        assertThat(machine.replyTo(retry)).isEmpty();
    }

    @Test
    void S8_withoutTheKeptReplies_theReasonSaysThatTheEffectIsUnknown() {
        apply(acquire(new Origin(1, 1, 1, 0), "a", KEY));
        apply(acquire(new Origin(1, 1, 2, 1), "b", OTHER_KEY));

        assertThat(replyTo(acquire(new Origin(1, 1, 1, 0), "a", KEY)))
                .contains(new Event.Rejected(1, Rejection.SEQUENCE_FORGOTTEN));
        assertThat(replyTo(acquire(new Origin(1, 2, 2, 1), "b", OTHER_KEY)))
                .contains(new Event.Rejected(1, Rejection.STALE_ATTACHMENT));
        assertThat(replyTo(acquire(new Origin(3, 1, 1, 0), "a", KEY)))
                .contains(new Event.Rejected(3, Rejection.UNKNOWN_SESSION));
        assertThat(machine.hasSession(1)).isTrue();
        assertThat(machine.hasSession(3)).isFalse();
    }

    @Test
    void onlyAGrantOfAKeptSessionNamesItsSession() {
        OwnerKey waiting = new OwnerKey(1, 3);
        apply(acquire(Origin.unnumbered(1), "a", KEY));
        apply(acquire(Origin.unnumbered(2), "b", OTHER_KEY));
        apply(acquire(Origin.unnumbered(2), "a", waiting));

        assertThat(machine.keptSessionOf(OTHER_KEY)).hasValue(2);
        assertThat(machine.keptSessionOf(KEY)).isEmpty();
        assertThat(machine.keptSessionOf(waiting)).isEmpty();
        assertThat(machine.keptSessionOf(new OwnerKey(1, 4))).isEmpty();
    }
}
