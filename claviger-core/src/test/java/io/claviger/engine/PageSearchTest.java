package io.claviger.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.engine.Command.Waiting;
import io.claviger.engine.PageSearch.Page;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests the pages of an engine's listings, and counts their work. */
class PageSearchTest {
    /** About 1,000 names with this end are one step. */
    private static final String LONG = "-".repeat(1_000);

    private final LockMachine machine = new LockMachine(1, 42);
    private long keys;
    private int tested;

    @BeforeEach
    void open() {
        open(1);
    }

    private void apply(Command command) {
        assertThat(machine.apply(machine.lastIndex() + 1, 0, command).get(0)).isNotInstanceOf(Event.Rejected.class);
    }

    private void open(long session) {
        apply(new Command.OpenSession(session, SessionKind.CONNECTION, 0, EngineTestBench.SECRET, "client"));
    }

    private void acquire(long session, String name, int capacity) {
        OwnerKey key = EngineTestBench.key(++keys);
        apply(new Command.Acquire(Origin.unnumbered(session), name, key, 1, capacity, 0, Waiting.QUEUE));
    }

    private void put(String key, int length) {
        apply(new Command.PutRecord(
                Origin.unnumbered(1), key, Bytes.copyOf(new byte[length]), 0, Command.ANY_VERSION, Optional.empty()));
    }

    private void lockAndPut(String name) {
        acquire(1, name, 1);
        put(name, 0);
    }

    /** Counts each name that a listing reads. */
    private KeyFilter<String> counted(KeyFilter<String> filter) {
        return new KeyFilter<>() {
            @Override
            public boolean test(String name) {
                tested++;
                return filter.test(name);
            }

            @Override
            public @Nullable String ceiling(String name) {
                return filter.ceiling(name);
            }
        };
    }

    private List<String> locks(String prefix, KeyFilter<String> filter) {
        List<String> names = new ArrayList<>();
        for (List<LockView> page = List.of(); ; ) {
            String after = page.isEmpty() ? "" : page.get(page.size() - 1).name();
            page = machine.searchLocks(prefix, after, counted(filter), 10, 1, 0).finish();
            page.forEach(lock -> names.add(lock.name()));
            if (page.isEmpty()) {
                return names;
            }
        }
    }

    private List<String> records(String prefix, KeyFilter<String> filter) {
        return machine.searchRecords(prefix, "", counted(filter), 1_000).finish().stream()
                .map(RecordView::key)
                .toList();
    }

    @Test
    void S14_aListingLeapsOverHiddenNames() {
        for (String team : List.of("a/", "b/", "c/", "d/")) {
            IntStream.range(1_000, team.equals("b/") ? 1_100 : 2_000).forEach(number -> lockAndPut(team + number));
        }
        List<String> exact = List.of("c/1500", "c/15", "e");
        List<String> prefixes = List.of("b/", "b/10", "d/9");
        assertThat(locks("", NameRangeFilter.ofLocks(exact, prefixes)))
                .hasSize(101)
                .isSorted()
                .endsWith("b/1099", "c/1500")
                .isEqualTo(records("", NameRangeFilter.ofRecords(exact, prefixes)));
        assertThat(locks("c", NameRangeFilter.ofLocks(exact, prefixes))).containsExactly("c/1500");
        assertThat(tested).isLessThan(250);

        tested = 0;
        assertThat(locks("", NameRangeFilter.ofLocks(List.of(), List.of()))).isEmpty();
        assertThat(records("a", NameRangeFilter.ofRecords(exact, prefixes))).isEmpty();
        assertThat(tested).isZero();
    }

    @Test
    void K7_rangesFollowTheOrderOfTheirListing() {
        List<String> names = List.of("a", "🔑", "\uFF21");
        names.forEach(name -> List.of("1", "2").forEach(end -> lockAndPut(name + end)));
        List<String> exact = names.stream().map(name -> name + 1).toList();
        assertThat(locks("", NameRangeFilter.ofLocks(exact, List.of()))).containsExactly("a1", "🔑1", "\uFF211");
        assertThat(records("", NameRangeFilter.ofRecords(exact, List.of()))).containsExactly("a1", "\uFF211", "🔑1");
    }

    @Test
    void aStepSkipsALimitedNumberOfNames_andThePageIsThatOfTheLastStep() {
        List.of("a1", "a2", "a3", "c1", "c2").forEach(key -> put(key, 0));
        IntStream.range(0, 3_500).forEach(number -> put("b" + number + LONG, 0));
        PageSearch<RecordView> search = machine.searchRecords("", "", counted(key -> !key.startsWith("b")), 3);
        assertThat(search.advance(RecordView::bytes, 1_000)).isEmpty();
        assertThat(tested).isBetween(500, 1_100);
        put("a1", 7);
        apply(new Command.DeleteRecord(Origin.unnumbered(1), "a2", Command.ANY_VERSION, Optional.empty()));

        Page<RecordView> page = search.finish(RecordView::bytes, 1_000);
        assertThat(page.elements()).extracting(RecordView::key).containsExactly("a1", "a3", "c1");
        assertThat(page.elements().get(0).value().length()).isEqualTo(7);
        assertThat(page.more()).isTrue();
        assertThat(tested).isEqualTo(3_505);
    }

    @Test
    void aPageMakesNoViewsOfTheLocksBeyondItsLength() {
        for (int name = 100; name < 200; name++) {
            for (int holder = 0; holder < 20; holder++) {
                acquire(1, "n" + name, 20);
            }
        }
        List<LockView> made = new ArrayList<>();
        Page<LockView> page = machine.searchLocks("", "", KeyFilter.all(), 1_000, 15, 0)
                .finish(lock -> made.add(lock) ? lock.holders().size() : 0, 45);
        assertThat(page.elements()).hasSize(3);
        assertThat(page.more()).isTrue();
        assertThat(made).hasSize(4).allMatch(lock -> lock.holders().size() == 15);
    }

    @Test
    void theNextPageHasWhatWasAdded_andNotWhatWasRemoved() {
        for (int i = 1_000; i < 2_000; i++) {
            open(i);
            acquire(i, "n" + i, 1);
        }
        open(-1);
        assertThat(machine.locks("n", "", 2, 0)).extracting(LockView::name).containsExactly("n1000", "n1001");
        assertThat(machine.searchSessions(1, 2).finish())
                .extracting(SessionView::id)
                .containsExactly(1_000L, 1_001L);

        apply(new Command.EndSession(Origin.unnumbered(1_002)));
        apply(new Command.EndSession(Origin.unnumbered(1_003)));
        open(1_003);
        acquire(1_003, "n1001a", 1);
        acquire(1_003, "n1003", 1);
        assertThat(machine.locks("n", "n1001", 3, 0))
                .extracting(LockView::name)
                .containsExactly("n1001a", "n1003", "n1004");
        assertThat(machine.searchSessions(1_001, 2).finish())
                .extracting(SessionView::id)
                .containsExactly(1_003L, 1_004L);
        assertThat(machine.searchSessions(1_998, 5).finish())
                .extracting(SessionView::id)
                .containsExactly(1_999L, -1L);
        assertThat(machine.sessionWithMostClaims().orElseThrow().id()).isEqualTo(1_003);
    }

    @Test
    void W7_theSnapshotOfAPrefixIsPreparedInSteps_andReadsOnlyItsNames() {
        IntStream.range(0, 3_000).forEach(number -> acquire(1, "a" + number + LONG, 1));
        acquire(1, "b2", 1);
        ChangeCursor cursor = machine.keepChanges(10, 1_000).open(new WatchSelection(true, "b", true), 0, () -> {});
        assertThat(cursor.prepareSnapshot(KeyFilter.all())).isFalse();
        acquire(1, "b1", 1);
        assertThat(IntStream.range(0, 5).anyMatch(step -> cursor.prepareSnapshot(KeyFilter.all())))
                .isTrue();
        assertThat(cursor.snapshot(counted(KeyFilter.all()))
                        .orElseThrow()
                        .batch()
                        .changes())
                .extracting(WatchedChange::name)
                .containsExactly("b1", "b2");
        assertThat(tested).isEqualTo(2);
    }

    @Test
    void sessionsAreCopiedInSteps_withTheAgesOfOneMoment() {
        IntStream.rangeClosed(2, IncrementalLockCopy.STEP + 2).forEach(this::open);
        IncrementalSessionCopy copy = machine.startSessionCopy();
        assertThat(copy.advance()).isFalse();
        apply(new Command.EndSession(Origin.unnumbered(IncrementalLockCopy.STEP + 2)));
        machine.setQueryTime(Duration.ofSeconds(1).toNanos());
        assertThat(copy.advance()).isTrue();
        assertThat(copy.sessions()).hasSize(IncrementalLockCopy.STEP + 1).allMatch(session -> session.ageNanos() == 0);
    }
}
