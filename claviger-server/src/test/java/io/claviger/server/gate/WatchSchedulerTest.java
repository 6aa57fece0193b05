package io.claviger.server.gate;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.engine.WatchSelection;
import io.claviger.server.gate.WatchSnapshotCache.SnapshotKey;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class WatchSchedulerTest {
    private static final int LONG = 1_000_000;

    private final WatchScheduler turns = new WatchScheduler(2 * LONG);
    private final Queue<Runnable> tasks = new ArrayDeque<>();
    private final List<String> events = new ArrayList<>();
    private Object content = new Object();

    /** Its identity is the first letter of its name. */
    private class Reader implements WatchScheduler.ScheduledWatch {
        final String name;
        private final boolean shares;

        Reader(String name, boolean shares) {
            this.name = name;
            this.shares = shares;
        }

        Reader read() {
            if (!events.contains(name) && turns.maySend(this, content, LONG)) {
                events.add(name);
            }
            return this;
        }

        @Override
        public String identity() {
            return name.substring(0, 1);
        }

        @Override
        public SnapshotKey snapshotKey() {
            return new SnapshotKey(new WatchSelection(true, identity(), true), 0);
        }

        @Override
        public boolean sharesResponses() {
            return shares;
        }

        @Override
        public void wake() {
            tasks.add(this::read);
        }

        @Override
        public void afterOthers(Runnable task) {
            tasks.add(task);
        }

        @Override
        public void overdue() {
            events.add(name + " overdue");
        }
    }

    private void settle() {
        while (!tasks.isEmpty()) {
            tasks.remove().run();
        }
    }

    private List<Reader> start(String identity, int count, boolean shares) {
        List<Reader> readers = IntStream.range(0, count)
                .mapToObj(i -> new Reader(identity + i, shares).read())
                .toList();
        settle();
        return readers;
    }

    @Test
    void W7_longAnswersWaitForMemory_andIdentitiesTakeTurns() {
        List<Reader> many = start("a", 6, false);
        start("b", 1, false);
        assertThat(events).containsExactly("a0", "a1");
        assertThat(turns.maySend(new Reader("short", false), content, WatchScheduler.SHORT_BYTES))
                .isTrue();
        turns.remove(many.get(2));
        turns.sent(many.get(0));
        turns.remove(many.get(1));
        settle();
        assertThat(events).containsExactly("a0", "a1", "a3", "b0");
    }

    @Test
    void W7_aSharedAnswerCountsOnce_butTakesAThreadForEachReader() {
        List<Reader> readers = start("a", WatchScheduler.MAX_IN_FLIGHT + 2, true);
        assertThat(events).hasSize(WatchScheduler.MAX_IN_FLIGHT);
        turns.sent(readers.get(0));
        settle();
        assertThat(events).hasSize(WatchScheduler.MAX_IN_FLIGHT + 1);
    }

    @Test
    void W7_allWhoWaitShareTheNextSnapshot() {
        List<Reader> copies = start("a", 2, false);
        content = new Object();
        start("b", 10, true);
        turns.sent(copies.get(0));
        settle();
        assertThat(events).hasSize(12);
    }

    @Test
    void W4_aClientThatDoesNotReadLosesItsTurn_ifOthersWait() {
        start("a", 2, false);
        turns.endPeriod();
        turns.endPeriod();
        assertThat(events).containsExactly("a0", "a1");
        start("b", 3, false);
        turns.endPeriod();
        settle();
        turns.endPeriod();
        assertThat(events).containsExactly("a0", "a1", "a0 overdue", "a1 overdue", "b0", "b1");
    }

    @Test
    void W7_aWatchThatNeedsSeveralScansWaitsForEach() {
        for (String identity : List.of("a", "b")) {
            new Reader(identity, false) {
                private int scans;

                @Override
                Reader read() {
                    if (turns.mayScan(this)) {
                        events.add(name);
                        tasks.add(() -> events.add("command"));
                        if (++scans < 2) {
                            turns.scanLater(this);
                        } else {
                            turns.remove(this);
                        }
                    }
                    return this;
                }
            }.read();
        }
        settle();
        assertThat(events).containsExactly("a", "command", "a", "command", "b", "command", "b", "command");
    }

    @Test
    void W7_otherTasksRunBetweenTwoScans() {
        for (String identity : List.of("a", "b", "c")) {
            new Reader(identity, false) {
                @Override
                Reader read() {
                    if (turns.mayScan(this)) {
                        events.add(name);
                        turns.remove(this);
                        tasks.add(() -> events.add("command"));
                    }
                    return this;
                }
            }.read();
        }
        settle();
        assertThat(events).containsExactly("a", "command", "b", "command", "c", "command");
    }
}
