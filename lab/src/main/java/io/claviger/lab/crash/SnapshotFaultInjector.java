package io.claviger.lab.crash;

import io.claviger.LockClient;
import io.claviger.client.RemoteAdmin;
import io.claviger.lab.crash.FaultyDisk.Errno;
import io.claviger.lab.crash.FaultyDisk.LibcCall;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/**
 * Interrupts a node at one step of making, sending, storing or loading a snapshot. Such a step takes milliseconds, so the disk
 * holds the node there until the interruption has happened.
 */
final class SnapshotFaultInjector {
    /** An election can end an attempt before it reaches its step. */
    private static final int ATTEMPTS = 8;

    private static final long REACH_MILLIS = 12_000;

    /** With such a disk, a node applies a long log in several steps, and has the time for a snapshot between them. */
    private static final int SLOW_SYNC_MILLIS = 150;

    /** The time in which a new leader's first call reaches a node. */
    private static final long FIRST_CALL_MILLIS = 500;

    /** The work of a node. With SEND, the step is the leader's, and the node is the follower that waits for it. */
    private enum SnapshotActivity {
        MAKE,
        SEND,
        RECEIVE
    }

    /** The calls for a snapshot. A node reads the previous snapshot to make one, and a received one to load it. */
    enum SnapshotStep {
        CREATE(LibcCall.CREATE, "temp/state"),
        WRITE(LibcCall.WRITE, "temp/state"),
        SYNC(LibcCall.SYNC, "temp/state"),
        DESCRIBE(LibcCall.CREATE, "temp/__raft_snapshot_meta*"),
        RENAME(LibcCall.RENAME, "temp"),
        SYNC_RENAME(LibcCall.SYNC, ""),
        DELETE_PREVIOUS(LibcCall.DELETE, "snapshot_*/state"),
        READ(LibcCall.OPEN, "snapshot_*/state");

        private final LibcCall call;
        private final String file;

        SnapshotStep(LibcCall call, String file) {
            this.call = call;
            this.file = file;
        }

        /** Holds a node at this step, and lets it leave the step at which it was held. */
        void hold(Node node) {
            node.disk().trap(call, "*/jraft/snapshot" + (file.isEmpty() ? "" : "/" + file));
        }

        private boolean needsSpace() {
            return this != SYNC_RENAME && this != DELETE_PREVIOUS && this != READ;
        }
    }

    private enum Interruption {
        KILL,
        KILL_LEADER,
        FREEZE_LEADER,
        NEW_LEADER,
        HANGING_DISK,
        FULL_DISK,
        FAILING_DISK
    }

    private record FaultCase(SnapshotActivity work, SnapshotStep step, Interruption interruption) {
        @Override
        public String toString() {
            return (interruption + " at " + work + "/" + step).toLowerCase(Locale.ROOT);
        }
    }

    private final ShuffleBag<FaultCase> downloads;
    private final ShuffleBag<FaultCase> others;

    SnapshotFaultInjector(long seed) {
        downloads = new ShuffleBag<>(cases(SnapshotActivity.RECEIVE, List.of(SnapshotStep.values())), seed);
        List<FaultCase> rest = cases(SnapshotActivity.MAKE, List.of(SnapshotStep.values()));
        rest.addAll(cases(SnapshotActivity.SEND, List.of(SnapshotStep.READ)));
        others = new ShuffleBag<>(rest, seed);
    }

    private static List<FaultCase> cases(SnapshotActivity work, List<SnapshotStep> steps) {
        List<FaultCase> cases = new ArrayList<>();
        for (SnapshotStep step : steps) {
            for (Interruption interruption : Interruption.values()) {
                if (interruption != Interruption.FULL_DISK || step.needsSpace()) {
                    cases.add(new FaultCase(work, step, interruption));
                }
            }
        }
        return cases;
    }

    /** Interrupts three snapshots. */
    String interrupt(FaultRound round) throws IOException, InterruptedException {
        return interrupt(round, List.of(others.next(), downloads.next(), downloads.next()));
    }

    /** Changes the leader when a download is complete, but not yet loaded. The node then has a snapshot that no leader knows of. */
    static String cancelDownloads(FaultRound round) throws IOException, InterruptedException {
        return interrupt(
                round,
                List.of(
                        new FaultCase(SnapshotActivity.RECEIVE, SnapshotStep.RENAME, Interruption.NEW_LEADER),
                        new FaultCase(SnapshotActivity.RECEIVE, SnapshotStep.SYNC_RENAME, Interruption.NEW_LEADER)));
    }

    /** Compares the states in between, because the next download would hide a difference. */
    private static String interrupt(FaultRound round, List<FaultCase> cases) throws IOException, InterruptedException {
        List<String> done = new ArrayList<>();
        for (FaultCase next : cases) {
            if (!done.isEmpty()) {
                round.server().awaitAll();
                ReplicaStateCheck.compare(round.server(), round.load()::violation);
            }
            if (round.load().hasViolation()) {
                break;
            }
            done.add(next + " of " + inject(round, next));
        }
        return "snapshots: " + String.join(", ", done);
    }

    private static Node inject(FaultRound round, FaultCase fault) throws IOException, InterruptedException {
        ClusterUnderTest server = round.server();
        for (int attempt = 0; attempt < ATTEMPTS; attempt++) {
            Node leader = server.awaitAll();
            Node node = fault.work() == SnapshotActivity.MAKE ? round.victim() : round.otherThan(leader);
            if (node.files().snapshotIndex() == 0) {
                round.causeSnapshot(node);
            }
            server.note(fault + " of " + node);
            boolean isHeld = fault.work() == SnapshotActivity.MAKE
                    ? holdMaker(round, node, fault.step())
                    : holdTransfer(round, leader, node, fault);
            if (isHeld) {
                applyInterruption(round, leader, node, fault);
            }
            server.members().forEach(member -> member.disk().repair());
            server.start();
            if (isHeld) {
                return node;
            }
        }
        throw new IOException("no node has reached the step of " + fault);
    }

    private static boolean holdMaker(FaultRound round, Node node, SnapshotStep step)
            throws IOException, InterruptedException {
        step.hold(node);
        round.fillLog(node);
        return isCaught(round, node);
    }

    private static boolean holdTransfer(FaultRound round, Node leader, Node node, FaultCase fault)
            throws IOException, InterruptedException {
        node.freeze();
        round.burstRequests();
        // A quorum must have caught up before its nodes are held, or their downloads would be held too.
        round.retrier().run("a majority without " + node, () -> {
            try (LockClient client = LockClient.connect(round.server().uri(leader))) {
                client.keyValues().delete(FaultRound.FILLER);
            }
        });
        if (round.random().nextInt(4) > 0 || fault.interruption() == Interruption.NEW_LEADER) {
            // The other followers keep their logs. So a new leader sends entries instead of its snapshot.
            round.server().members().stream()
                    .filter(other -> !other.equals(leader) && !other.equals(node))
                    .forEach(SnapshotStep.CREATE::hold);
        }
        round.dropLog(leader);
        SnapshotStep.CREATE.hold(node);
        node.thaw();
        if (!isDownloading(round, node)) {
            return false;
        }
        if (fault.work() == SnapshotActivity.SEND) {
            fault.step().hold(leader);
            node.disk().repair();
            return isCaught(round, leader);
        }
        if (fault.step() != SnapshotStep.CREATE) {
            fault.step().hold(node);
        }
        return isCaught(round, node);
    }

    /** Waits until a node that is held at {@link SnapshotStep#CREATE} begins a download. Lets its own snapshots pass. */
    static boolean isDownloading(FaultRound round, Node node) throws IOException, InterruptedException {
        return round.retrier().tryAwait(REACH_MILLIS, () -> {
            if (!node.disk().hasCaught()) {
                return false;
            }
            boolean isDownload = node.files().isNextSnapshotDescribed();
            if (!isDownload) {
                SnapshotStep.CREATE.hold(node);
            }
            return isDownload;
        });
    }

    private static boolean isCaught(FaultRound round, Node node) throws IOException, InterruptedException {
        return round.retrier().tryAwait(REACH_MILLIS, node.disk()::hasCaught);
    }

    private static void applyInterruption(FaultRound round, Node leader, Node node, FaultCase fault)
            throws IOException, InterruptedException {
        Node held = fault.work() == SnapshotActivity.SEND ? leader : node;
        round.server().note("the step is reached");
        // The node catches up in several steps, between which it may make a snapshot.
        node.disk().slowDown(20 + round.random().nextInt(80));
        switch (fault.interruption()) {
            case KILL -> round.kill(node);
            case KILL_LEADER -> {
                round.kill(leader);
                round.allowElection();
            }
            case FREEZE_LEADER -> {
                round.freeze(leader);
                round.allowElection();
                round.thaw(leader);
            }
            case NEW_LEADER -> {
                round.makeLeader(round.oneOf(round.server().members().stream()
                        .filter(other -> !other.equals(leader) && !other.equals(node))
                        .toList()));
                Thread.sleep(FIRST_CALL_MILLIS);
                catchUpSlowly(round, node);
            }
            case HANGING_DISK -> Thread.sleep(ProcessFaultInjector.millis(round));
            case FULL_DISK -> fail(round, held, Errno.ENOSPC);
            case FAILING_DISK -> {
                round.server().allowEnding(held);
                fail(round, held, Errno.EIO);
            }
        }
    }

    /** Lets a held node continue, while the others still keep their logs. */
    private static void catchUpSlowly(FaultRound round, Node node) throws IOException, InterruptedException {
        node.disk().slowDown(SLOW_SYNC_MILLIS);
        node.disk().release();
        round.retrier()
                .tryAwait(
                        REACH_MILLIS,
                        () -> round
                                .retrier()
                                .get("the list of nodes", () -> round.server().callAsAdmin(RemoteAdmin::nodes))
                                .stream()
                                .anyMatch(row -> row.name().equals(node.name())
                                        && row.lag().orElse(1) == 0));
    }

    private static void fail(FaultRound round, Node node, Errno error) throws InterruptedException {
        node.disk().fail(error);
        Thread.sleep(100L + round.random().nextInt(1_000));
    }

    // ------------------------------------------------------------------------------------------ damage

    /** Changes a byte in the leader's snapshot, when a follower needs it. All nodes must get a sound snapshot by themselves. */
    static String damage(FaultRound round) throws IOException, InterruptedException {
        Node leader = round.server().awaitAll();
        Node follower = round.otherThan(leader);
        follower.freeze();
        round.burstRequests();
        round.dropLog(leader);
        long index = round.retrier().get("a snapshot of " + leader, () -> changeByte(round, leader));
        round.server().note("snapshot " + index + " of " + leader + " is damaged");
        follower.thaw();
        round.awaitGrant("damaged");
        round.fillLog(follower);
        round.retrier()
                .await("a sound snapshot of " + leader, () -> leader.files().snapshotIndex() > index);
        return "a damaged snapshot of the leader, " + leader + ", which " + follower + " needed";
    }

    private static long changeByte(FaultRound round, Node node) throws IOException {
        long index = node.files().snapshotIndex();
        Path file = node.files().snapshot(index);
        byte[] content = Files.readAllBytes(file);
        content[(int) (round.random().nextDouble() * content.length)] ^= 1;
        Files.write(file, content, StandardOpenOption.WRITE);
        return index;
    }
}
