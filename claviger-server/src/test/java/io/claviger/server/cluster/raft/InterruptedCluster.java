package io.claviger.server.cluster.raft;

import static io.claviger.fixtures.Await.await;
import static io.claviger.server.cluster.raft.SnapshotStep.CHECK;
import static io.claviger.server.cluster.raft.SnapshotStep.DELETE;
import static io.claviger.server.cluster.raft.SnapshotStep.DESCRIBE;
import static io.claviger.server.cluster.raft.SnapshotStep.LOAD;
import static io.claviger.server.cluster.raft.SnapshotStep.OFFER;
import static io.claviger.server.cluster.raft.SnapshotStep.PREPARE;
import static io.claviger.server.cluster.raft.SnapshotStep.REBUILD;
import static io.claviger.server.cluster.raft.SnapshotStep.RECEIVE;
import static io.claviger.server.cluster.raft.SnapshotStep.RENAME;
import static io.claviger.server.cluster.raft.SnapshotStep.REPLACE;
import static io.claviger.server.cluster.raft.SnapshotStep.REPORT;
import static io.claviger.server.cluster.raft.SnapshotStep.SEND;
import static io.claviger.server.cluster.raft.SnapshotStep.WRITE;
import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.engine.Bytes;
import io.claviger.engine.Command;
import io.claviger.engine.CorruptDataException;
import io.claviger.engine.LockMachine;
import io.claviger.engine.Origin;
import io.claviger.engine.OwnerKey;
import io.claviger.engine.SessionKind;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.commons.io.FileUtils;
import org.awaitility.core.ConditionFactory;

/** Three nodes, one of which is held before a step of a snapshot while something happens. */
final class InterruptedCluster implements AutoCloseable {
    private static final ConditionFactory WAIT =
            await().atMost(Duration.ofSeconds(90)).pollInterval(Duration.ofMillis(30));

    private static final String SNAPSHOT_BYTES = "claviger.cluster.snapshot-bytes";
    private static final int SMALL = 8_000;

    /** The small segments of a {@code FaultyDisk} take no entry of 32 KiB. */
    private static final int LONG_BYTES = 30_000;

    private static final int NEVER = 100_000_000;

    /** Longer than an election timeout, and than the silence after which a connection is closed. */
    private static final long HOLD_MILLIS = 3_500;

    private static final int WRITES_MEANWHILE = 20;
    private static final Set<SnapshotStep> WRITING = Set.of(WRITE, DESCRIBE, PREPARE, RECEIVE, RENAME, REPLACE);

    enum Work {
        MAKING,
        SENDING,
        RECEIVING;

        List<SnapshotStep> steps() {
            return switch (this) {
                case MAKING -> List.of(REBUILD, WRITE, DESCRIBE, CHECK, RENAME, REPORT, DELETE);
                case SENDING -> List.of(OFFER, SEND);
                case RECEIVING -> List.of(PREPARE, RECEIVE, CHECK, RENAME, REPORT, LOAD, DELETE);
            };
        }
    }

    enum Interruption {
        CRASH,
        CRASH_OF_OTHER,
        PAUSE,
        PAUSE_OF_OTHER,
        NEW_LEADER,
        FULL_DISK,
        HANGING_DISK,
        DAMAGED_FILE
    }

    private final Random random;
    private final TestNode a;
    private final TestNode b;
    private final TestNode c;
    private final List<TestNode> all;
    private final boolean cKeepsItsLog;
    private final List<String> confirmed = new ArrayList<>();
    private final CompletableFuture<Void> reached = new CompletableFuture<>();
    private final CompletableFuture<Void> released = new CompletableFuture<>();
    private volatile boolean isFull;
    private int attempts;
    private int fillerBytes = 500;

    InterruptedCluster(Path folder, Random random) throws IOException {
        this.random = random;
        a = new TestNode(folder, "a");
        b = new TestNode(folder, "b");
        c = new TestNode(folder, "c");
        all = List.of(a, b, c);
        cKeepsItsLog = random.nextBoolean();
    }

    private RaftLog open(TestNode node) throws IOException {
        synchronized (InterruptedCluster.class) {
            System.setProperty(SNAPSHOT_BYTES, String.valueOf(node.equals(c) && cKeepsItsLog ? NEVER : SMALL));
            try {
                return node.open();
            } finally {
                System.clearProperty(SNAPSHOT_BYTES);
            }
        }
    }

    /** No thread may use the files afterwards, as after the end of a process. */
    private static void stop(TestNode node) throws Exception {
        node.stop();
        WAIT.alias("the end of " + node.member.node()).until(node.log()::hasEnded);
    }

    /** Tries to write a new record. */
    private boolean write(int bytes) {
        String key = "key-" + attempts;
        return put(key, bytes) && confirmed.add(key);
    }

    private boolean put(String key, int bytes) {
        long session = ++attempts;
        Command open = new Command.OpenSession(session, SessionKind.CONNECTION, 0, new OwnerKey(0, session), "test");
        Command put = new Command.PutRecord(
                Origin.unnumbered(session),
                key,
                Bytes.copyOf(new byte[bytes]),
                0,
                Command.ANY_VERSION,
                Optional.empty());
        return all.stream().anyMatch(node -> node.confirms(open) && node.confirms(put));
    }

    private void writeUntil(String what, Callable<Boolean> condition) throws Exception {
        WAIT.alias(what).until(() -> {
            assertThat(all).flatMap(node -> node.failures).isEmpty();
            write(random.nextInt(100));
            // Each snapshot needs as many bytes of entries as the last one has.
            put("filler", fillerBytes);
            return condition.call();
        });
    }

    private static Path files(TestNode node) {
        return node.directory.resolve(LegacyJournalConverter.JRAFT_DIRECTORY);
    }

    private static List<Path> snapshots(TestNode node) throws IOException {
        return VerifiedSnapshot.allIn(files(node).resolve("snapshot"));
    }

    private void lead(TestNode wanted) throws Exception {
        WAIT.alias("the lead of " + wanted.member.node()).until(() -> {
            all.stream()
                    .filter(node -> !node.equals(wanted))
                    .forEach(node -> node.log().transferLeadership());
            return wanted.serves();
        });
    }

    /** Starts the cluster, leads a node to a step, and interrupts it there. */
    void interrupt(Work work, SnapshotStep step, Interruption interruption) throws Exception {
        open(a).bootstrap(TestNode.GROUP);
        WAIT.alias("a leader").until(a::serves);
        open(b).join(TestNode.GROUP);
        open(c).join(TestNode.GROUP);
        WAIT.alias("three members").until(this::addMembers);
        if (step == SEND) {
            fillerBytes = LONG_BYTES;
            WAIT.alias("a snapshot of two parts")
                    .until(() -> write(LONG_BYTES) && confirmed.size() * LONG_BYTES > PinnedSnapshotReader.CHUNK_BYTES);
            writeUntil(
                    "a long snapshot",
                    () -> snapshots(a).stream()
                            .anyMatch(each -> each.resolve(RaftStateMachine.STATE_FILE)
                                            .toFile()
                                            .length()
                                    > PinnedSnapshotReader.CHUNK_BYTES));
        }
        writeUntil(
                "the first snapshots",
                () -> !snapshots(a).isEmpty() && !snapshots(b).isEmpty());
        boolean isLeader = work == Work.SENDING || (work == Work.MAKING && random.nextBoolean());
        TestNode held = isLeader ? a : b;
        if (work == Work.MAKING) {
            lead(a);
            hold(held, step);
            writeUntil(step.name(), reached::isDone);
        } else {
            while (!reached.isDone()) {
                beginTransfer(held, step);
            }
        }
        happen(interruption, held, isLeader ? b : a);
    }

    /** Lets b need the snapshot of a. After an unplanned election, b can catch up at c instead, without reaching the step. */
    private void beginTransfer(TestNode held, SnapshotStep step) throws Exception {
        stop(b);
        long stored = b.log().lastStored();
        writeUntil("a short journal", () -> a.log().firstEntry() > stored + 2);
        lead(a);
        // The start itself loads a snapshot.
        RaftLog returning = open(b);
        CompletableFuture<Void> closed = b.pauseNetwork();
        returning.resume(TestNode.GROUP);
        hold(held, step);
        closed.complete(null);
        AtomicBoolean cHasLed = new AtomicBoolean();
        WAIT.alias(step.name()).until(() -> {
            if (c.log().leads() && !reached.isDone()) {
                cHasLed.set(true);
                c.log().transferLeadership();
            }
            return reached.isDone()
                    || (cHasLed.get() && b.log().lastStored() >= c.log().lastStored());
        });
        if (!reached.isDone()) {
            held.steps = SnapshotStep.Listener.NONE;
        }
    }

    /** On a busy machine, the leader can change meanwhile. */
    private boolean addMembers() {
        RaftLog leader = all.stream()
                .map(TestNode::log)
                .filter(RaftLog::leads)
                .findFirst()
                .orElse(a.log());
        try {
            leader.setMembers(leader.members(), List.of(a.member, b.member, c.member));
            return true;
        } catch (IOException deposed) {
            return false;
        }
    }

    private void hold(TestNode node, SnapshotStep step) {
        node.steps = next -> {
            if (next == step) {
                reached.complete(null);
                released.join();
            }
            if (isFull && WRITING.contains(next)) {
                throw new IOException("No space left on device");
            }
        };
    }

    private void happen(Interruption interruption, TestNode held, TestNode other) throws Exception {
        switch (interruption) {
            case CRASH -> crash(held, () -> released.complete(null));
            case CRASH_OF_OTHER -> crash(other, () -> {});
            case PAUSE, PAUSE_OF_OTHER -> {
                TestNode paused = interruption == Interruption.PAUSE ? held : other;
                CompletableFuture<Void> network = paused.pauseNetwork();
                paused.disk.hang();
                if (paused.equals(other)) {
                    released.complete(null);
                }
                writeForAWhile();
                network.complete(null);
            }
            case NEW_LEADER ->
                WAIT.alias("another leader").until(() -> {
                    a.log().transferLeadership();
                    return b.serves() || c.serves();
                });
            case FULL_DISK -> {
                isFull = true;
                held.disk.fill();
                released.complete(null);
                writeForAWhile();
            }
            case HANGING_DISK -> {
                held.disk.hang();
                writeForAWhile();
            }
            case DAMAGED_FILE -> damage(held);
        }
        isFull = false;
        all.forEach(node -> node.disk.repair());
        released.complete(null);
        if (interruption == Interruption.DAMAGED_FILE) {
            restartIfItCannotLoad(held);
        }
    }

    /** A node ends if a snapshot is damaged between its check and its loading. */
    private void restartIfItCannotLoad(TestNode node) throws Exception {
        WAIT.alias("a write").until(() -> write(10));
        WAIT.alias("the end of the loading")
                .until(() -> !node.failures.isEmpty() || Arrays.equals(node.state(), c.state()));
        if (!node.failures.isEmpty()) {
            assertThat(node.failures).allMatch(failure -> failure.toString().contains("cannot be loaded"));
            stop(node);
            node.failures.clear();
            open(node).resume(TestNode.GROUP);
        }
    }

    private void writeForAWhile() throws Exception {
        long end = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(HOLD_MILLIS);
        int enough = attempts + WRITES_MEANWHILE;
        WAIT.alias("the time").until(() -> {
            if (attempts < enough) {
                write(10);
            }
            return System.nanoTime() - end > 0;
        });
    }

    /** Restarts a node with the files that it has now, whatever its threads write while it stops. */
    private void crash(TestNode node, Runnable letGo) throws Exception {
        node.log().port().close();
        node.disk.hang();
        File image = node.directory.resolveSibling("image").toFile();
        WAIT.alias("a copy of the files").until(() -> {
            try {
                FileUtils.deleteDirectory(image);
                // The journal first: it is shortened only after a snapshot is stored.
                for (String part : List.of("journal", "snapshot")) {
                    FileUtils.copyDirectory(files(node).resolve(part).toFile(), new File(image, part));
                }
                return true;
            } catch (IOException | UncheckedIOException | IllegalArgumentException changing) {
                return false;
            }
        });
        node.disk.repair();
        letGo.run();
        stop(node);
        writeForAWhile();
        released.complete(null);
        node.failures.clear();
        FileUtils.deleteDirectory(files(node).toFile());
        FileUtils.moveDirectory(image, files(node).toFile());
        open(node).resume(TestNode.GROUP);
    }

    /** Changes, cuts or deletes a file of the draft, or else of the newest snapshot. */
    private void damage(TestNode node) throws IOException {
        File[] found = files(node).resolve("snapshot/temp").toFile().listFiles();
        if (found == null || found.length == 0) {
            found = snapshots(node).get(0).toFile().listFiles();
        }
        Arrays.sort(found);
        Path file = found[random.nextInt(found.length)].toPath();
        byte[] content = Files.readAllBytes(file);
        int at = random.nextInt(content.length);
        content[at] ^= (byte) (1 << random.nextInt(8));
        switch (random.nextInt(3)) {
            case 0 -> Files.write(file, content);
            case 1 -> Files.write(file, Arrays.copyOf(content, at));
            default -> Files.delete(file);
        }
    }

    /** Checks that the nodes catch up, and have the same state in memory and after a restart. */
    void verify() throws Exception {
        assertStatesConverge();
        for (TestNode node : all) {
            WAIT.alias("intact files of " + node.member.node()).until(() -> hasIntactSnapshot(node));
        }
        assertThat(all).flatMap(node -> node.failures).isEmpty();
        for (TestNode node : List.of(b, c, a)) {
            stop(node);
            open(node).resume(TestNode.GROUP);
        }
        assertStatesConverge();
        assertThat(all).flatMap(node -> node.failures).isEmpty();
    }

    private void assertStatesConverge() throws Exception {
        WAIT.alias("a write").until(() -> write(10));
        WAIT.alias("equal states")
                .until(() -> all.stream()
                        .allMatch(node -> node.state().length > 0 && Arrays.equals(node.state(), c.state())));
        LockMachine state = LockMachine.restore(c.state(), 0);
        assertThat(confirmed).allMatch(key -> state.record(key).isPresent());
    }

    private boolean hasIntactSnapshot(TestNode node) {
        try {
            List<Path> stored = snapshots(node);
            return stored.isEmpty()
                    ? node.equals(c)
                    : VerifiedSnapshot.check(stored.get(0)).index() > 0;
        } catch (IOException | CorruptDataException notRepairedYet) {
            return false;
        }
    }

    @Override
    public void close() {
        released.complete(null);
        all.forEach(node -> node.disk.repair());
        all.forEach(TestNode::end);
    }
}
