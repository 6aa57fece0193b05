package io.claviger.server.history;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.engine.Command;
import io.claviger.engine.EndedGrant;
import io.claviger.engine.EndedGrant.Cause;
import io.claviger.engine.LockMachine;
import io.claviger.engine.Origin;
import io.claviger.engine.OwnerKey;
import io.claviger.engine.SessionKind;
import io.claviger.server.limits.MemoryPlan;
import io.claviger.wire.HistoryEvent;
import io.claviger.wire.HistoryEvent.Kind;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests which events a history keeps, and that it keeps them over a restart. */
class LockEventHistoryTest {
    private static final OwnerKey KEY = new OwnerKey(1, 2);
    private static final Duration LONG = Duration.ofSeconds(90);

    /** A server without a cluster. */
    private static final HistoryReplicator.ClusterPeers ALONE = HistoryReplicator.ClusterPeers.NONE;

    private final LockEventHistory history = new LockEventHistory();

    private static EndedGrant grant(String lock, Duration held, Cause cause) {
        return new EndedGrant(lock, KEY, 7, "ada@db1 pid 12 claviger run backup", held.toNanos(), cause);
    }

    /** Ends a grant by a command of its own. */
    private void end(EndedGrant grant) {
        history.ended(grant);
        history.applied();
    }

    private List<HistoryEvent> all() {
        return history.newest("", 0, 100_000);
    }

    @Test
    void shortGrantsAreOnlyKeptIfTheyMatter() {
        Duration brief = Duration.ofMillis(999);
        history.ended(grant("released", brief, Cause.RELEASED));
        history.ended(grant("lost", brief, Cause.LEASE_EXPIRED));
        history.commandEnded(KEY, 3);
        history.ended(grant("command", brief, Cause.RELEASED));
        history.ended(grant("long", LONG, Cause.RELEASED));
        assertThat(all()).extracting(HistoryEvent::lock).containsExactly("long", "command", "lost");
        assertThat(all()).extracting(HistoryEvent::title).containsExactly("Released", "Failed", "Lost");
        assertThat(all()).extracting(HistoryEvent::exitStatus).containsExactly(HistoryEvent.NONE, 3, HistoryEvent.NONE);
        assertThat(all().get(0).heldMillis()).isEqualTo(90_000);
    }

    @Test
    void aLockThatWasTakenBackNamesTheAdministrator() {
        history.unlocking("a", "maria on bastion");
        history.ended(grant("a", LONG, Cause.REVOKED));
        HistoryEvent event = all().get(0);
        assertThat(event.kind()).isEqualTo(Kind.UNLOCKED);
        assertThat(HistoryFlushTask.text(event))
                .isEqualTo("Revoked 'a': ada@db1 pid 12 claviger run backup, held for 90 s, by maria on bastion");
    }

    @ParameterizedTest
    @CsvSource({"true, Released", "false, Lost"})
    void oneEventStandsForMostLocksOfALargeSession(boolean closes, String title) {
        LockMachine machine = new LockMachine(1, 1);
        machine.observe(history);
        machine.apply(
                2,
                0,
                new Command.OpenSession(
                        1, SessionKind.TIMED, closes ? 2 * LONG.toNanos() : LONG.toNanos(), KEY, "big"));
        int locks = 3 * LockEventHistory.MAX_EVENTS_PER_COMMAND;
        for (int i = 1; i <= locks; i++) {
            OwnerKey key = new OwnerKey(0, i);
            machine.apply(
                    2 + i, 0, new Command.Acquire(Origin.unnumbered(1), "n" + i, key, 1, 1, 0, Command.Waiting.NEVER));
        }
        history.commandEnded(new OwnerKey(0, locks), 3);
        machine.apply(3 + locks, LONG.toNanos(), new Command.EndSession(Origin.unnumbered(1)));
        end(grant("later", LONG, Cause.LEASE_EXPIRED));

        assertThat(all()).hasSize(LockEventHistory.MAX_EVENTS_PER_COMMAND + 3);
        assertThat(all().get(0).lock()).isEqualTo("later");
        assertThat(HistoryFlushTask.text(all().get(1)))
                .startsWith(title)
                .endsWith((closes ? 1_999 : 2_000) + " more locks or sessions ended at the same time");
        assertThat(all().get(2).exitStatus()).isEqualTo(3);
    }

    @Test
    void aBusyLockDoesNotDisplaceTheOthers() {
        history.ended(grant("rare", LONG, Cause.LEASE_EXPIRED));
        for (int i = 0; i < 3 * HistoryEventBuffer.MAX_EVENTS_PER_LOCK; i++) {
            end(grant("busy", LONG, Cause.LEASE_EXPIRED));
            history.refused("10.0.0.7");
        }
        assertThat(history.newest("rare", 0, 10)).hasSize(1);
        assertThat(history.newest("busy", 0, 1_000)).hasSize(HistoryEventBuffer.MAX_EVENTS_PER_LOCK);
        assertThat(all()).hasSize(1 + 2 * HistoryEventBuffer.MAX_EVENTS_PER_LOCK);
    }

    @Test
    void ordinaryGrantsDoNotDisplaceLosses() {
        history.ended(grant("lost", LONG, Cause.LEASE_EXPIRED));
        for (int i = 0; i < HistoryEventBuffer.MAX_EVENTS + 5; i++) {
            end(grant("order/" + i, LONG, Cause.RELEASED));
        }
        assertThat(all())
                .hasSize(1 + HistoryEventBuffer.MAX_EVENTS)
                .last()
                .extracting(HistoryEvent::lock)
                .isEqualTo("lost");
    }

    @Test
    void longNamesUseLimitedMemory() {
        String name = "x".repeat(60_000);
        for (int i = 0; i < 5_000; i++) {
            end(grant(i + name, LONG, Cause.RELEASED));
        }
        int characters = all().stream()
                .mapToInt(event -> event.lock().length() + event.client().length())
                .sum();
        assertThat(characters).isLessThanOrEqualTo((int) (MemoryPlan.OF_PROCESS.history() / 4 / Character.BYTES));
        assertThat(history.newest("4999" + name, 0, 1)).hasSize(1);
    }

    @Test
    void pagesFollowEachOtherFromTheNewestToTheOldest() {
        for (int i = 0; i < 7; i++) {
            end(grant("lock " + i, LONG, i % 2 == 0 ? Cause.RELEASED : Cause.LEASE_EXPIRED));
        }
        List<HistoryEvent> first = history.newest("", 0, 4);
        List<HistoryEvent> second = history.newest("", first.get(3).number(), 4);
        assertThat(first).extracting(HistoryEvent::lock).containsExactly("lock 6", "lock 5", "lock 4", "lock 3");
        assertThat(second).extracting(HistoryEvent::lock).containsExactly("lock 2", "lock 1", "lock 0");
        assertThat(history.after(second.get(0).number()))
                .extracting(HistoryEvent::lock)
                .containsExactly("lock 3", "lock 4", "lock 5", "lock 6");
    }

    @Test
    void theUsualTimeIsTheMedianOfAtLeastThreeGrants() {
        history.ended(grant("a", Duration.ofSeconds(2), Cause.RELEASED));
        history.ended(grant("a", Duration.ofSeconds(500), Cause.RELEASED));
        assertThat(history.medianHoldMillis("a")).isEmpty();
        history.ended(grant("a", Duration.ofSeconds(40), Cause.RELEASED));
        assertThat(history.medianHoldMillis("a")).hasValue(40_000);
    }

    @Test
    void aRestartKeepsTheEventsAndSkipsDamagedLines(@TempDir Path folder) throws IOException {
        HistoryFlushTask task = HistoryFlushTask.start(history, Optional.of(folder), ALONE);
        history.ended(grant("a\n\"b\"", LONG, Cause.LEASE_EXPIRED));
        task.close();
        Path file = folder.resolve("history.jsonl");
        Files.writeString(file, "{\"number\":1,\"lo\nnull\n7\n" + Files.readString(file) + "{\"number\":5}\n");
        LockEventHistory next = new LockEventHistory();
        task = HistoryFlushTask.start(next, Optional.of(folder), ALONE);
        next.ended(grant("new", LONG, Cause.RELEASED));
        task.close();
        assertThat(next.newest("", 0, 10)).extracting(HistoryEvent::lock).containsExactly("new", "a\n\"b\"");
        assertThat(Files.readAllLines(file)).as("each event is written once").hasSize(6);
    }

    @Test
    void anEventAfterALineThatWasCutOffIsKept(@TempDir Path folder) throws IOException {
        Files.writeString(folder.resolve("history.jsonl"), "{\"number\":1,\"lo");
        HistoryFlushTask task = HistoryFlushTask.start(history, Optional.of(folder), ALONE);
        history.ended(grant("after", LONG, Cause.RELEASED));
        task.close();
        LockEventHistory next = new LockEventHistory();
        HistoryFlushTask.start(next, Optional.of(folder), ALONE).close();
        assertThat(next.newest("", 0, 10)).extracting(HistoryEvent::lock).containsExactly("after");
    }

    @Test
    void eventsOfTwoNodesAtTheSameMomentAreBothKept() {
        history.started("b", "version 1");
        HistoryEvent own = all().get(0);
        HistoryEvent other =
                new HistoryEvent(own.number(), own.timeMillis(), Kind.ELECTED, "", "a", 0, -1, -1, "leads");
        history.addPeerEvent(other);
        history.addPeerEvent(own);
        assertThat(all()).containsExactlyInAnyOrder(own, other);
    }
}
