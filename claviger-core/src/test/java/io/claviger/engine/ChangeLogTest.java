package io.claviger.engine;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ChangeLogTest {
    private static final WatchSelection RECORDS = new WatchSelection(false, "", true);
    private static final WatchSelection LOCKS = new WatchSelection(true, "", true);
    private static final Origin FIRST = Origin.unnumbered(1);

    private final EngineTestBench bench = new EngineTestBench();
    private final ChangeLog log = bench.machine().keepChanges(4, ChangeLog.MAX_BYTES);

    @BeforeEach
    void connect() {
        bench.connect(1);
        bench.connect(2);
    }

    private void put(String key, int bytes) {
        bench.apply(new Command.PutRecord(
                FIRST, key, Bytes.copyOf(new byte[bytes]), 0, Command.ANY_VERSION, Optional.empty()));
    }

    private long now() {
        return bench.machine().lastIndex();
    }

    private ChangeBatch after(WatchSelection selection, long position) {
        return read(log.open(selection, position, () -> {}));
    }

    private static ChangeBatch read(ChangeCursor cursor) {
        return cursor.read(name -> true).orElseThrow();
    }

    @Test
    void S13_eachPositionAroundTheRingGetsAllLaterChangesOrASnapshot() {
        long start = now();
        List<String> keys = List.of("a", "b", "c", "d", "e", "f");
        keys.forEach(key -> put(key, 1));
        keys.forEach(key -> bench.apply(new Command.DeleteRecord(FIRST, key, Command.ANY_VERSION, Optional.empty())));
        for (long position = start - 4; position <= now() + 2; position++) {
            int behind = (int) (now() - position);
            boolean kept = behind >= 0 && behind <= 4;
            List<WatchedChange> expected = kept
                    ? keys.stream()
                            .skip(6 - behind)
                            .<WatchedChange>map(key -> new WatchedChange.Removed(key, false))
                            .toList()
                    : List.of();
            assertThat(after(RECORDS, position))
                    .as("%d behind", behind)
                    .isEqualTo(new ChangeBatch(now(), !kept, expected));
        }
    }

    @Test
    void S13_aCommandThatIsKeptOnlyInPartGivesASnapshot_andLocksDisplaceNoRecords() {
        long start = now();
        put("record", 1);
        IntStream.range(0, 5).forEach(i -> bench.acquire(2, "lock " + i, i));
        bench.end(2);
        assertThat(after(LOCKS, now() - 1)).isEqualTo(new ChangeBatch(now(), true, List.of()));
        assertThat(after(RECORDS, start).isSnapshot()).isFalse();
    }

    @Test
    void W2_aPositionThatThisEngineHasSkippedGetsASnapshot() {
        long before = now();
        bench.apply(new Command.RaiseCounters(before + 100));
        assertThat(Stream.of(0, 1, 99, 100))
                .map(more -> after(RECORDS, before + more).isSnapshot())
                .containsExactly(false, true, true, false);
    }

    @Test
    void aChangeWakesExactlyItsCursors_andOtherNamesCauseNoGap() {
        List<String> woken = new ArrayList<>();
        for (String name : List.of("", "a", "aa", "ab", "aba", "abc", "abcd", "b")) {
            read(log.open(new WatchSelection(false, name, true), 0, () -> woken.add(name + "*")));
            read(log.open(new WatchSelection(false, name, false), 0, () -> woken.add(name)));
        }
        ChangeCursor quiet = log.open(new WatchSelection(false, "z", false), 0, () -> {});
        read(quiet);
        IntStream.range(0, 10).forEach(i -> put("abc", 1));
        put("z", 1);
        assertThat(woken).containsExactlyInAnyOrder("*", "a*", "ab*", "abc*", "abc");
        assertThat(read(quiet))
                .matches(batch -> !batch.isSnapshot() && batch.changes().size() == 1);
    }

    @Test
    void W4_batchesSnapshotsAndRingsHaveALimitInBytes() {
        ChangeCursor cursor = log.open(RECORDS, now(), () -> {});
        IntStream.range(0, 3).forEach(i -> put("k" + i, EngineLimits.MAX_VALUE_BYTES));
        assertThat(read(cursor).changes()).map(WatchedChange::name).containsExactly("k0", "k1");
        assertThat(read(cursor).changes()).map(WatchedChange::name).containsExactly("k2");

        bench.restart();
        ChangeLog small = bench.machine().keepChanges(100, 2 * 1024 * 1024);
        IntStream.range(3, 10).forEach(i -> put("k" + i, EngineLimits.MAX_VALUE_BYTES));
        assertThat(read(small.open(RECORDS, now() - 2, () -> {})).changes()).hasSize(2);
        assertThat(read(small.open(RECORDS, now() - 3, () -> {})).changes()).hasSize(10);
        put("one more", EngineLimits.MAX_VALUE_BYTES);
        assertThat(small.open(RECORDS, 0, () -> {}).read(name -> true)).isEmpty();
    }

    @Test
    void theRingOfLocksGrowsWithItsFirstWatch() {
        bench.restart();
        ChangeLog large = bench.machine().keepChanges(ChangeLog.MAX_CHANGES, ChangeLog.MAX_BYTES);
        for (boolean watched : List.of(false, true)) {
            long start = now();
            for (int i = 0; i < 2_100; i++) {
                bench.acquire(1, "lock", i);
                bench.release(1, i);
            }
            assertThat(read(large.open(LOCKS, start, () -> {})).isSnapshot()).isEqualTo(!watched);
        }
    }

    @Test
    void aLockIsFreeIfItsWaitersEndWithItsHolder() {
        bench.acquire(1, "lock", 1);
        bench.acquire(1, "lock", 2);
        bench.end(1);
        assertThat(ends(now() - 1)).containsExactly("SESSION_CLOSED true");
    }

    @Test
    void aHandOffARevocationAndAMinimumTimeEndWhenTheHolderLeaves() {
        bench.acquire(1, "lock", 1);
        long start = now();
        bench.apply(new Command.HandOff(FIRST, EngineTestBench.key(1), EngineTestBench.key(2), 1_000));
        assertThat(ends(start)).isEmpty();
        bench.apply(new Command.Adopt(
                FIRST, EngineTestBench.key(2), EngineTestBench.key(3), 0, Command.Renewing.BY_KEY, ""));
        bench.revoke("lock", Command.Urgency.WHEN_SAFE);
        assertThat(ends(start)).containsExactly("HANDED_OFF false");
        assertThat(((WatchedChange.Ended) after(LOCKS, start).changes().get(0))
                        .grant()
                        .label())
                .isEqualTo("client 1");
        bench.release(1, 3);
        assertThat(ends(now() - 1)).containsExactly("REVOKED true");

        bench.apply(new Command.Acquire(
                FIRST,
                "lock",
                EngineTestBench.key(4),
                1,
                1,
                0,
                Command.Waiting.NEVER,
                Command.Renewing.BY_KEY,
                "",
                1_000));
        bench.release(1, 4);
        assertThat(ends(now() - 1)).isEmpty();
        bench.advance(Duration.ofSeconds(1));
        bench.tick();
        assertThat(ends(now() - 1)).containsExactly("MINIMUM_TIME_ENDED true");
    }

    private Stream<String> ends(long position) {
        return after(LOCKS, position).changes().stream()
                .flatMap(change -> change instanceof WatchedChange.Ended end
                        ? Stream.of(end.cause() + " " + end.free())
                        : Stream.empty());
    }

    @Test
    void theChangesAreNoPartOfTheState() {
        EngineTestBench plain = new EngineTestBench();
        plain.connect(1);
        plain.connect(2);
        for (EngineTestBench each : List.of(bench, plain)) {
            each.acquire(1, "lock", 1);
            each.acquire(2, "lock", 2);
            each.end(1);
        }
        assertThat(bench.machine().snapshot()).isEqualTo(plain.machine().snapshot());
    }

    @Test
    void W6_snapshotsAndChangesHaveOnlySelectedNamesThatAreVisible() {
        long start = now();
        List<String> names = List.of("a/2", "a/hidden", "b", "a/1");
        for (String name : names) {
            put(name, 1);
            bench.acquire(1, name, names.indexOf(name));
        }
        for (boolean ofLocks : List.of(false, true)) {
            assertThat(visible(new WatchSelection(ofLocks, "a/", true), 0)).containsExactly("a/1", "a/2");
            assertThat(visible(new WatchSelection(ofLocks, "a/", true), start)).containsExactly("a/2", "a/1");
            assertThat(visible(new WatchSelection(ofLocks, "a/2", false), 0)).containsExactly("a/2");
        }
    }

    private Stream<String> visible(WatchSelection selection, long position) {
        ChangeCursor cursor = log.open(selection, position, () -> {});
        return cursor.read(name -> !name.endsWith("hidden")).orElseThrow().changes().stream()
                .map(WatchedChange::name);
    }

    @Test
    void aCursorWaitsUntilAChange_aReset_orTheEndOfAllCursors() {
        List<Long> woken = new ArrayList<>();
        ChangeCursor cursor = log.open(RECORDS, 0, () -> woken.add(now()));
        assertThat(read(cursor).isEmpty()).as("a snapshot without records").isFalse();
        bench.tick();
        assertThat(cursor.commandsBehind()).isZero();
        assertThat(read(cursor)).matches(batch -> batch.isEmpty() && batch.position() == now());
        put("a", 1);
        assertThat(cursor.commandsBehind()).isOne();
        assertThat(read(cursor).isEmpty()).isFalse();
        cursor.reset();
        cursor.reset();
        put("b", 1);
        assertThat(read(cursor).isSnapshot()).isTrue();
        bench.machine().closeCursors();
        assertThat(cursor.isServed()).isFalse();
        put("c", 1);
        cursor.reset();
        assertThat(woken).containsExactly(now() - 2);
        assertThat(bench.machine().keepChanges(1, 1)).isSameAs(log);
        assertThat(after(RECORDS, now() - 1).changes()).map(WatchedChange::name).containsExactly("c");
    }

    @Test
    void S13_expiriesAreChanges_andALatePutHasTheTimeThatIsLeft() {
        Duration second = Duration.ofSeconds(1);
        bench.open(3, second.multipliedBy(2));
        long start = now();
        bench.acquire(1, "pair", 1, 1, 2, second, Command.Waiting.NEVER);
        bench.acquire(3, "pair", 2, 1, 2, Duration.ZERO, Command.Waiting.NEVER);
        bench.acquire(2, "pair", 3, 1, 2, Duration.ZERO, Command.Waiting.QUEUE);
        bench.withdraw(2, 3);
        bench.apply(new Command.PutRecord(
                FIRST, "k", Bytes.copyOf(new byte[1]), second.toNanos(), Command.ANY_VERSION, Optional.empty()));
        for (int i = 0; i < 2; i++) {
            bench.advance(second.plusMillis(500));
            bench.tick();
        }
        assertThat(ends(start)).containsExactly("LEASE_EXPIRED false", "SESSION_EXPIRED true");
        List<WatchedChange> changes = after(RECORDS, start).changes();
        assertThat(((WatchedChange.Put) changes.get(0)).record().leftNanos()).isZero();
        assertThat(changes).hasSize(2).endsWith(new WatchedChange.Removed("k", true));
    }

    @Test
    void W4_aCommandWithMoreThanABatchGivesASnapshot_andLocksCountInItsLimit() {
        bench.restart();
        ChangeLog large = bench.machine().keepChanges(1_000, ChangeLog.MAX_BYTES);
        IntStream.range(0, 80).forEach(i -> bench.acquire(1, i + "x".repeat(60_000), i));
        assertThat(large.open(LOCKS, 0, () -> {}).read(name -> true)).isEmpty();
        bench.end(1);
        assertThat(read(large.open(LOCKS, now() - 1, () -> {}))).isEqualTo(new ChangeBatch(now(), true, List.of()));
        WatchSnapshotLimiter size = new WatchSnapshotLimiter();
        IntStream.range(0, WatchSnapshotLimiter.MAX_ENTRIES).forEach(i -> size.add(1));
        assertThat(size.fits()).isTrue();
        size.add(1);
        assertThat(size.fits()).isFalse();
    }

    @Test
    void W2_aSkippedPositionStaysUnknownAfterManyRestarts() {
        long skipped = now() + 5;
        IntStream.range(0, 1_100).forEach(i -> bench.apply(new Command.RaiseCounters(now() + 10)));
        bench.apply(new Command.RaiseCounters(1));
        assertThat(after(RECORDS, skipped).isSnapshot()).isTrue();
        assertThat(after(RECORDS, now() - 1).isSnapshot()).isFalse();
    }

    @Test
    void onlyAPrefixMayBeEmpty_andAKeyIsShorterThanAName() {
        String text = "x".repeat(EngineLimits.MAX_RECORD_KEY_LENGTH + 1);
        assertThat(List.of(RECORDS, new WatchSelection(true, text, false))).allMatch(WatchSelection::isValid);
        assertThat(List.of(new WatchSelection(true, "", false), new WatchSelection(false, text, false)))
                .noneMatch(WatchSelection::isValid);
    }

    @ParameterizedTest
    @CsvSource({
        "collected, RELEASED false/granted",
        "listed, RELEASED false/HANDED_OFF false/granted",
        "replayed, RELEASED false/granted/HANDED_OFF false/granted",
        "deposed, RELEASED false/HANDED_OFF false/granted",
        "expired, RELEASED false/granted/LEASE_EXPIRED true"
    })
    void W1_aReservationAndItsAdopterAreOneGrant(String fate, String expected) {
        List<Long> waits = new ArrayList<>();
        bench.machine().observe(new EngineObserver() {
            @Override
            public void granted(long waitedNanos) {
                waits.add(waitedNanos);
            }

            @Override
            public void ended(EndedGrant grant) {}

            @Override
            public void sessionExpired(String label, int claims) {}
        });
        bench.acquire(1, "lock", 1);
        long minute = Duration.ofMinutes(1).toNanos();
        bench.apply(new Command.OpenSession(3, SessionKind.TIMED, minute, AuxiliarySessionMarker.secret(3, 1), ""));
        bench.acquire(3, "lock", 3, 1, 1, Duration.ofSeconds(1), Command.Waiting.QUEUE);
        long start = now();
        assertThat(after(LOCKS, start).changes()).isEmpty();
        if (fate.equals("replayed")) {
            bench.machine().closeCursors();
        }
        bench.release(1, 1);
        if (fate.equals("deposed")) {
            bench.machine().closeCursors();
        } else if (fate.equals("listed")) {
            assertThat(after(LOCKS, 0).changes()).as("the lock is taken").hasSize(1);
        }
        if (fate.equals("expired")) {
            bench.advance(Duration.ofSeconds(2));
            bench.tick();
        } else {
            OwnerKey ticket = EngineTestBench.key(4);
            bench.apply(new Command.HandOff(Origin.unnumbered(3), EngineTestBench.key(3), ticket, minute));
            bench.apply(new Command.Adopt(FIRST, ticket, EngineTestBench.key(5), 0, Command.Renewing.BY_KEY, ""));
        }
        assertThat(after(LOCKS, start).changes())
                .map(change -> change instanceof WatchedChange.Ended end ? end.cause() + " " + end.free() : "granted")
                .containsExactly(expected.split("/", -1));
        assertThat(waits).hasSize(2);
    }
}
