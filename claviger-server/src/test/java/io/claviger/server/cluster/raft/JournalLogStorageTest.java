package io.claviger.server.cluster.raft;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.alipay.sofa.jraft.conf.ConfigurationManager;
import com.alipay.sofa.jraft.entity.EnumOutter.EntryType;
import com.alipay.sofa.jraft.entity.LogEntry;
import com.alipay.sofa.jraft.entity.LogId;
import com.alipay.sofa.jraft.entity.PeerId;
import com.alipay.sofa.jraft.option.LogStorageOptions;
import io.claviger.server.log.SimulatedJournal;
import io.claviger.server.log.SynchronousWal;
import io.claviger.testkit.Effort;
import io.claviger.testkit.Gen;
import io.claviger.testkit.Property;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Compares the storage with a list, while processes end, the power fails and the disk is full. */
@Tag("random")
class JournalLogStorageTest {
    private static final int SCHEDULES = Effort.times(25);
    private static final List<PeerId> PEERS = List.of(new PeerId("a-1@one", 1), new PeerId("b-1@two", 2));

    private enum Kind {
        APPEND,
        MEMBERS,
        VOTE,
        NEW_TERM,
        CUT_END,
        CUT_BEGINNING,
        RESET,
        ALLOCATE,
        RESTART,
        CRASH_SOON,
        FAIL_SYNC,
        FILL_DISK,
        FREE_DISK
    }

    private record Step(Kind kind, int amount) {}

    private static final Gen<Kind> KINDS = Gen.of(Kind.values());
    private static final Gen<Step> STEPS =
            random -> new Step(random.nextInt(3) == 0 ? Kind.APPEND : KINDS.next(random), random.nextInt(1_000));

    @Test
    void S12_votesAndEntriesSurvive_whateverHappensToProcessAndDisk() {
        Property.of(JournalLogStorageTest.class, STEPS.lists(10, 80)).check(SCHEDULES, steps -> {
            World world = new World(steps.hashCode());
            for (Step step : steps) {
                world.run(step);
            }
            world.recoverFully();
        });
    }

    @Test
    void S12_votesAndEntriesSurvive_whenThePowerFailsBetweenAnyTwoOperations() throws IOException {
        List<Kind> scenario = List.of(
                Kind.APPEND,
                Kind.VOTE,
                Kind.APPEND,
                Kind.CUT_END,
                Kind.APPEND,
                Kind.CUT_BEGINNING,
                Kind.NEW_TERM,
                Kind.APPEND,
                Kind.RESET,
                Kind.CUT_BEGINNING,
                Kind.APPEND,
                Kind.CUT_BEGINNING);
        int operations = 0;
        for (boolean hasCrashed = true; hasCrashed; ) {
            World world = new World(++operations);
            world.disk.crashAfter(operations);
            for (Kind kind : scenario) {
                world.run(new Step(kind, 907));
            }
            hasCrashed = world.restarts > 0;
            world.recoverFully();
        }
        assertThat(operations).isGreaterThan(scenario.size() * 2);
    }

    @Test
    void aSnapshotOnAFullDiskUsesTheReserve_andFreesTheSpaceOfOldEntries() throws IOException {
        World world = new World(1);
        SynchronousWal journal = world.storage.journal();
        int snapshotBytes = 200_000;
        journal.reserveFor(snapshotBytes);
        for (int i = 0; i < 10; i++) {
            world.run(new Step(Kind.APPEND, 907));
            world.disk.allocate();
        }
        world.disk.fillDisk(0);
        assertThat(journal.closedSegments()).isGreaterThan(1);
        assertThatThrownBy(() -> world.disk.writeFile(snapshotBytes)).isInstanceOf(IOException.class);
        journal.writeWithReserve(() -> world.disk.writeFile(snapshotBytes));
        long next = world.storage.getLastLogIndex() + 1;
        // The journal keeps the segments after its previous snapshot.
        for (int snapshot = 0; snapshot < 2; snapshot++) {
            assertThat(world.storage.truncatePrefix(next)).isTrue();
        }
        assertThat(journal.closedSegments()).isLessThanOrEqualTo(1);
    }

    /** The model. Each entry is described by its index, its term and its content. */
    private record Log(long term, PeerId vote, long first, List<String> entries) {
        long last() {
            return first + entries.size() - 1;
        }

        Log with(long from, List<String> others) {
            return new Log(term, vote, from, List.copyOf(others));
        }
    }

    private static String describe(LogEntry entry) {
        boolean hasData = entry.getType() == EntryType.ENTRY_TYPE_DATA;
        return entry.getId()
                + (hasData
                        ? new String(JournalLogStorage.bytes(entry.getData()), UTF_8)
                        : "members" + entry.getPeers());
    }

    /** A machine with a node, which is restarted whenever it ends. */
    private static final class World {
        final SimulatedJournal disk = new SimulatedJournal();
        JournalLogStorage storage;
        int restarts;
        private final RandomGenerator random;
        private DiskEvents events = new DiskEvents();
        private Log model = new Log(0, PeerId.emptyPeer(), 1, List.of());

        World(long seed) throws IOException {
            random = new SplittableRandom(seed);
            storage = open();
        }

        /** Keeps only a few records in memory, so that most are read from the disk. */
        private JournalLogStorage open() throws IOException {
            events = new DiskEvents();
            return new JournalLogStorage(disk.open(), new RaftJournalIndex(2_000), events);
        }

        void run(Step step) throws IOException {
            int amount = step.amount();
            int size = model.entries.size();
            switch (step.kind()) {
                case APPEND -> append(1 + amount % 10, amount);
                case MEMBERS -> append(1, -1);
                case VOTE -> {
                    PeerId candidate = PEERS.get(amount % 2);
                    change(votes().setVotedFor(candidate), new Log(model.term, candidate, model.first, model.entries));
                }
                case NEW_TERM -> {
                    Log next = new Log(model.term + 1, PeerId.emptyPeer(), model.first, model.entries);
                    change(votes().setTermAndVotedFor(next.term, next.vote), next);
                }
                case CUT_END -> {
                    int kept = amount % (size + 1);
                    Log next = model.with(model.first, model.entries.subList(0, kept));
                    change(storage.truncateSuffix(next.last()), next);
                }
                case CUT_BEGINNING -> {
                    // The snapshot of a leader can be newer than the last entry.
                    int cut = amount % (size + 3);
                    Log next = model.with(model.first + cut, model.entries.subList(Math.min(cut, size), size));
                    change(storage.truncatePrefix(next.first), next);
                }
                case RESET -> {
                    Log next = model.with(model.first + amount % (size + 3), List.of());
                    change(storage.reset(next.first), next);
                }
                case ALLOCATE -> disk.allocate();
                case RESTART -> restart(List.of(model));
                case CRASH_SOON -> disk.crashAfter(1 + amount % 20);
                case FAIL_SYNC -> disk.failSyncAfter(amount % 5);
                case FILL_DISK -> disk.fillDisk(amount * 20L);
                case FREE_DISK -> disk.freeDisk();
            }
            if (disk.hasCrashed()) {
                restart(List.of(model));
            }
            assertThat(stored()).isEqualTo(model);
            assertThat(storage.content().memberEntries())
                    .map(JournalLogStorageTest::describe)
                    .isEqualTo(model.entries.stream()
                            .filter(entry -> entry.contains("members"))
                            .toList());
        }

        private RaftVoteStorage votes() {
            return new RaftVoteStorage(storage, nanos -> {});
        }

        private void append(int count, int length) throws IOException {
            List<LogEntry> added = new ArrayList<>();
            List<String> all = new ArrayList<>(model.entries);
            List<Log> outcomes = new ArrayList<>();
            for (int i = 1; i <= count; i++) {
                LogEntry entry =
                        new LogEntry(length < 0 ? EntryType.ENTRY_TYPE_CONFIGURATION : EntryType.ENTRY_TYPE_DATA);
                entry.setId(new LogId(model.last() + i, model.term + 1));
                if (length < 0) {
                    entry.setPeers(PEERS);
                } else {
                    entry.setData(UTF_8.encode(random.nextInt() + "x".repeat(length)));
                }
                added.add(entry);
                all.add(describe(entry));
                outcomes.add(model.with(model.first, all));
            }
            change(storage.appendEntries(added) == count, outcomes.toArray(Log[]::new));
        }

        /** A change that has succeeded is durable. One that has failed ends the process, and may have happened. */
        private void change(boolean hasSucceeded, Log... steps) throws IOException {
            if (hasSucceeded) {
                model = steps[steps.length - 1];
            } else {
                assertThat(events.hasFailed || disk.hasCrashed()).isTrue();
                restart(Stream.concat(Stream.of(model), Stream.of(steps)).toList());
            }
        }

        /** Restarts the node. The first attempt uses a disk that may crash. */
        private void restart(List<Log> possible) throws IOException {
            restarts++;
            disk.end(random);
            disk.crashAfter(1 + random.nextInt(20));
            List<Log> expected = possible;
            try {
                storage = open();
                assertThat(stored()).isIn(possible);
                expected = List.of(stored());
            } catch (IOException failed) {
                assertThat(disk.hasCrashed()).as(failed.toString()).isTrue();
            }
            disk.end(random);
            storage = open();
            model = stored();
            assertThat(model).isIn(expected);
            assertThat(storedMembersIndex()).isEqualTo(modelMembersIndex());
        }

        private Log stored() {
            List<String> entries = new ArrayList<>();
            long first = storage.getFirstLogIndex();
            for (long index = first; index <= storage.getLastLogIndex(); index++) {
                entries.add(describe(Objects.requireNonNull(storage.getEntry(index))));
            }
            assertThat(storage.getEntry(first - 1)).isNull();
            assertThat(storage.getEntry(first + entries.size())).isNull();
            return new Log(votes().getTerm(), votes().getVotedFor(), first, entries);
        }

        private long storedMembersIndex() {
            LogStorageOptions options = new LogStorageOptions();
            options.setConfigurationManager(new ConfigurationManager());
            storage.init(options);
            return options.getConfigurationManager()
                    .getLastConfiguration()
                    .getId()
                    .getIndex();
        }

        private long modelMembersIndex() {
            for (int i = model.entries.size() - 1; i >= 0; i--) {
                if (model.entries.get(i).contains("members")) {
                    return model.first + i;
                }
            }
            return 0;
        }

        /** Ends all failures. After that, the storage must work again. */
        void recoverFully() throws IOException {
            restart(List.of(model));
            disk.freeDisk();
            int before = restarts;
            run(new Step(Kind.APPEND, 9));
            assertThat(restarts).isEqualTo(before);
            assertThat(storage.journal().isDiskFull()).isFalse();
            restart(List.of(model));
        }
    }
}
