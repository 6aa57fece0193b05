package io.claviger.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.engine.Command.Renewing;
import io.claviger.engine.Command.Waiting;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Tests the limits that a server applies before a command gets into its log. */
class MemoryAdmissionTest {
    private static final long LIMIT = 1_000_000;

    private final LockMachine machine = new LockMachine(1, 42, LIMIT, LIMIT);
    private long keys;

    private Event apply(Command command) {
        return machine.apply(machine.lastIndex() + 1, 0, command).get(0);
    }

    private void open(long session, String label, String address) {
        assertThat(apply(new Command.OpenSession(session, SessionKind.CONNECTION, 0, key(), label, address)))
                .isInstanceOf(Event.SessionOpened.class);
    }

    private OwnerKey key() {
        return new OwnerKey(1, ++keys);
    }

    private Command withdraw(long session, long sequence, long acknowledged) {
        return new Command.Withdraw(new Origin(session, 1, sequence, acknowledged), key());
    }

    private Command.Acquire acquire(Origin origin, String actor) {
        return new Command.Acquire(origin, "pool", key(), 1, 1 << 20, 0, Waiting.QUEUE, Renewing.BY_KEY, actor);
    }

    /** Sends commands without acknowledging them for as long as that is allowed. Returns their number. */
    private int hoard(long session) {
        int sent = 0;
        while (sent < EngineLimits.MAX_UNACKNOWLEDGED && machine.hasRoomForReply(withdraw(session, sent + 1, 0))) {
            apply(withdraw(session, ++sent, 0));
        }
        return sent;
    }

    @Test
    void anEngineWithoutRoomRefusesOnlyTheCommandsThatStoreData() {
        apply(new Command.LimitMemory(1, 1));

        // The other commands that store data name a session that does not exist.
        assertThat(CodecTest.ONE_OF_EACH)
                .filteredOn(command -> !machine.hasRoomFor(command))
                .isNotEmpty()
                .hasOnlyElementsOfType(Command.OpenSession.class);
    }

    @Test
    void unacknowledgedRepliesOfOneAddressLeaveRoomForOthers() {
        int kept = 0;
        for (long session = 1; session <= 150; session++) {
            open(session, "", "greedy");
            kept += hoard(session);
        }
        assertThat(kept * 150L).isBetween(LIMIT / 10, LIMIT / 3);
        open(151, "", "other");
        assertThat(hoard(151)).isGreaterThanOrEqualTo(MemoryAdmission.FEW_REPLIES);
        assertThat(machine.hasRoomFor(acquire(Origin.unnumbered(151), ""))).isTrue();
        machine.checkInvariants();
    }

    @Test
    void S8_aRetryAndACommandThatAcknowledgesAllAreAllowed_alsoAfterASnapshot() {
        open(1, "", "a");
        int kept = hoard(1);
        for (LockMachine each : List.of(machine, LockMachine.restore(machine.snapshot(), 7))) {
            assertThat(each.hasRoomForReply(withdraw(1, kept + 1, 0))).isFalse();
            assertThat(each.hasRoomForReply(withdraw(1, kept, 0))).isTrue();
            assertThat(each.hasRoomForReply(withdraw(1, kept + 1, kept))).isTrue();
        }
    }

    @Test
    void S8_theTablesOfActorsCount_butARetryIsAllowed() {
        open(1, "", "a");
        Command.Acquire first = acquire(new Origin(1, 1, 1, 0), "first");
        apply(first);
        Command next = acquire(Origin.unnumbered(1), "actor");
        while (machine.hasRoomFor(next)) {
            assertThat(apply(next)).isInstanceOf(Event.Granted.class);
            next = acquire(Origin.unnumbered(1), "actor " + keys);
        }
        assertThat(machine.claimCount() * 500L).isBetween(LIMIT / 4, LIMIT / 2);
        assertThat(machine.hasRoomFor(first)).isTrue();
        Origin later = new Origin(1, 1, 2, 1);
        assertThat(machine.hasRoomFor(new Command.Acquire(later, "pool", first.key(), 1, 1 << 20, 0, Waiting.QUEUE)))
                .isTrue();
    }

    @Test
    void anAdoptionNeedsRoomForItsActor() {
        open(1, "", "a");
        Origin origin = Origin.unnumbered(1);
        List<OwnerKey> tickets = new ArrayList<>();
        for (int i = 0; i < 1_000; i++) {
            Command.Acquire acquire = acquire(origin, "");
            apply(acquire);
            tickets.add(key());
            assertThat(apply(new Command.HandOff(origin, acquire.key(), tickets.get(i), 1_000)))
                    .isInstanceOf(Event.HandedOff.class);
        }
        String actor = "x".repeat(EngineLimits.MAX_ACTOR_LENGTH);
        int adopted = 0;
        for (OwnerKey ticket : tickets) {
            Command adopt = new Command.Adopt(origin, ticket, key(), 0, Renewing.BY_KEY, actor);
            if (machine.hasRoomFor(adopt)) {
                apply(adopt);
                adopted++;
            }
        }
        assertThat(adopted * 2L * actor.length()).isBetween(LIMIT / 4, LIMIT / 2);
        assertThat(machine.hasRoomFor(new Command.Adopt(origin, tickets.get(999), key(), 0, Renewing.BY_KEY, "")))
                .isTrue();
    }

    private static Command put(Origin origin, String key, int bytes) {
        return new Command.PutRecord(
                origin, key, Bytes.copyOf(new byte[bytes]), 0, Command.ANY_VERSION, Optional.empty());
    }

    private Command.Acquire withMinimumTime(Origin origin) {
        return new Command.Acquire(origin, "n" + keys, key(), 1, 1, 0, Waiting.QUEUE, Renewing.BY_KEY, "", 1_000);
    }

    /** Takes permits with actors for as long as there is room. */
    private void fill(long session) {
        for (Command next = acquire(Origin.unnumbered(session), "first");
                machine.hasRoomFor(next);
                next = acquire(Origin.unnumbered(session), "actor " + keys)) {
            assertThat(apply(next)).isInstanceOf(Event.Granted.class);
        }
    }

    @Test
    void anAddressThatHasUsedItsShareOpensNoSession_butTheMemoryIsNotFull() {
        open(1, "", "a");
        assertThat(machine.isShareFull()).isFalse();
        assertThat(machine.hasRoomFor(withMinimumTime(Origin.unnumbered(1)))).isTrue();

        fill(1);

        String label = "x".repeat(EngineLimits.MAX_LABEL_LENGTH);
        assertThat(machine.isShareFull()).isTrue();
        assertThat(machine.isMemoryFull()).isFalse();
        assertThat(machine.hasRoomFor(new Command.OpenSession(2, SessionKind.CONNECTION, 0, key(), label, "a")))
                .isFalse();
        assertThat(machine.hasRoomFor(new Command.OpenSession(2, SessionKind.CONNECTION, 0, key(), label, "b")))
                .isTrue();
        assertThat(machine.hasRoomFor(new Command.Release(Origin.unnumbered(1), key())))
                .isTrue();
    }

    @Test
    void K4_aRecordNeedsRoomOnlyForItsGrowth_andARetryNeedsNone() {
        open(1, "", "a");
        Origin origin = Origin.unnumbered(1);
        Command first = put(new Origin(1, 1, 1, 0), "first", 300_000);
        assertThat(machine.hasRoomFor(first)).isTrue();
        apply(first);
        apply(put(origin, "second", 300_000));
        fill(1);

        assertThat(machine.hasRoomFor(put(origin, "third", 300_000))).isFalse();
        assertThat(machine.hasRoomFor(put(origin, "second", 300_000))).isTrue();
        assertThat(machine.hasRoomFor(first)).isTrue();
        assertThat(machine.areRecordsFull()).isFalse();
    }

    @Test
    void recordsOverTheirOwnLimitAreLeftToTheEngine_andCountAsFull() {
        open(1, "", "a");
        Origin origin = Origin.unnumbered(1);
        for (String key : List.of("a", "b", "c")) {
            apply(put(origin, key, 330_000));
        }

        assertThat(machine.areRecordsFull()).isTrue();
        assertThat(machine.isMemoryFull()).isTrue();
        assertThat(machine.hasRoomFor(put(origin, "d", 330_000))).isTrue();
        assertThat(apply(put(origin, "d", 330_000))).isInstanceOf(Event.Rejected.class);
    }

    @Test
    void commandsWithoutAnEffectNeedNoRoom() {
        open(1, "", "a");
        apply(withdraw(1, 1, 0));
        apply(withdraw(1, 2, 1));
        fill(1);
        String actor = "x".repeat(EngineLimits.MAX_ACTOR_LENGTH);
        assertThat(machine.hasRoomFor(acquire(new Origin(1, 1, 3, 1), actor))).isFalse();

        for (Origin idle : List.of(Origin.unnumbered(2), new Origin(1, 2, 3, 1), new Origin(1, 1, 1, 0))) {
            assertThat(machine.hasRoomFor(acquire(idle, actor))).isTrue();
            assertThat(machine.hasRoomFor(new Command.Adopt(idle, key(), key(), 0, Renewing.BY_KEY, actor)))
                    .isTrue();
        }
        Command unknownTicket = new Command.Adopt(Origin.unnumbered(1), key(), key(), 0, Renewing.BY_KEY, actor);
        assertThat(machine.hasRoomFor(unknownTicket)).isTrue();
    }

    @Test
    void aSessionCanEnd_howeverManyRepliesItKeeps() {
        open(1, "", "a");
        assertThat(machine.hasRoomForReply(withdraw(1, 2, 0))).isTrue();
        int kept = hoard(1);
        assertThat(machine.hasRoomForReply(new Command.EndSession(new Origin(1, 1, kept + 1, 0))))
                .isTrue();
    }

    @Test
    void aReplyFarAboveTheFloorTakesNoRoomForTheNumbersBelowIt() {
        // With a slot for each number, these windows would take 13 GB.
        List<RetryReplyWindow> windows = new ArrayList<>();
        Event.Reply reply = new Event.Ticked(0);
        for (int i = 0; i < 200_000; i++) {
            windows.add(new RetryReplyWindow());
            windows.get(i).put(EngineLimits.MAX_UNACKNOWLEDGED, reply);
        }
        assertThat(windows).allMatch(window -> reply.equals(window.get(EngineLimits.MAX_UNACKNOWLEDGED)));
    }

    @Test
    void S8_aKeptDeadlockComesBackUnchanged() {
        RetryReplyWindow window = new RetryReplyWindow();
        Event.Reply deadlock =
                new Event.Deadlock(5, key(), List.of(new Event.Wait("ä", "b"), new Event.Wait("c", "鍵")));
        window.put(1, deadlock);
        assertThat(window.get(1)).isEqualTo(deadlock);
        window.acknowledge(1);
        assertThat(window.bytes()).isZero();
    }
}
