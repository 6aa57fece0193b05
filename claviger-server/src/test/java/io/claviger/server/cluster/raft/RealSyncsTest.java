package io.claviger.server.cluster.raft;

import static org.assertj.core.api.Assertions.assertThat;

import com.alipay.sofa.jraft.entity.RaftOutter.SnapshotMeta;
import io.claviger.engine.Command;
import io.claviger.engine.EngineObserver;
import io.claviger.server.durable.Backup;
import io.claviger.server.durable.LogRecovery;
import io.claviger.server.durable.ReplicatedEngineState;
import io.claviger.server.log.NodeDataDirectory;
import io.claviger.server.log.RealSyncs;
import io.claviger.server.log.SynchronousWal;
import io.claviger.server.log.WriteAheadLog;
import io.claviger.server.sequencer.CommandSequencer;
import io.netty.util.concurrent.DefaultEventExecutor;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks that each kind of stored data reaches the real disk: its content, and its name in its directory. */
class RealSyncsTest {
    private static final int COMMANDS = 20;

    @TempDir
    Path folder;

    @Test
    void S12_aServerSyncsEachConfirmedCommand_itsBackup_andARestoredDirectory() throws IOException {
        Path data = folder.resolve("new/data");
        RealSyncs serving = RealSyncs.during(folder, () -> serve(data));
        serving.assertDurable();
        assertThat(serving.syncedWritesIn(data.resolve("log"))).isGreaterThanOrEqualTo(COMMANDS);

        Path backup = folder.resolve("backup");
        RealSyncs.during(folder, () -> Backup.of(data).write(backup)).assertDurable();
        RealSyncs.during(folder, () -> Backup.read(backup).restore(folder.resolve("restored")))
                .assertDurable();
    }

    private static void serve(Path data) throws IOException {
        DefaultEventExecutor loop = new DefaultEventExecutor();
        try (WriteAheadLog log = WriteAheadLog.open(data)) {
            ReplicatedEngineState state = new ReplicatedEngineState(failure -> {});
            log.start(state);
            CommandSequencer sequencer = LogRecovery.lead(loop, log, state, Duration.ofSeconds(5), EngineObserver.NONE);
            for (int i = 0; i < COMMANDS; i++) {
                sequencer.submit(new Command.Tick()).toCompletableFuture().join();
            }
        } finally {
            loop.shutdownGracefully(0, 0, TimeUnit.SECONDS);
        }
    }

    @Test
    void S12_aNodeSyncsItsIdentity_andEachVote() throws IOException {
        Path data = folder.resolve("node");
        RealSyncs voting = RealSyncs.during(folder, () -> {
            try (NodeDataDirectory directory = NodeDataDirectory.open(data, "a")) {
                directory.assignToGroup(TestNode.GROUP);
                try (SynchronousWal journal =
                        SynchronousWal.open(directory.log().resolve("journal"))) {
                    JournalLogStorage storage =
                            new JournalLogStorage(journal, new RaftJournalIndex(), new DiskEvents());
                    RaftVoteStorage votes = new RaftVoteStorage(storage, nanos -> {});
                    for (int term = 1; term <= COMMANDS; term++) {
                        assertThat(votes.setTerm(term)).isTrue();
                    }
                }
            }
        });
        voting.assertDurable();
        assertThat(voting.syncedWritesIn(data.resolve("cluster/journal/log"))).isGreaterThanOrEqualTo(COMMANDS);
    }

    @Test
    void S12_aNodeSyncsItsOwnSnapshot_andARepairedOne() throws IOException {
        SnapshotMeta meta = SnapshotMeta.newBuilder()
                .setLastIncludedIndex(7)
                .setLastIncludedTerm(1)
                .addPeers("a-1@host:1")
                .build();
        Path directory = folder.resolve("snapshot");
        RealSyncs.during(folder, () -> {
                    RaftSnapshotStorage files =
                            RaftSnapshotStorage.open(directory, 1, Runnable::run, SnapshotStep.Listener.NONE);
                    SnapshotDraft draft = files.create();
                    draft.write(meta, out -> out.write(1));
                    files.store(draft);
                })
                .assertDurable();

        RaftSnapshotStorage files = RaftSnapshotStorage.open(directory, 1, Runnable::run, SnapshotStep.Listener.NONE);
        try (PinnedSnapshotReader stored = Objects.requireNonNull(files.open())) {
            RealSyncs.during(folder, () -> files.repair(stored.snapshot(), out -> out.write(1)))
                    .assertDurable();
        }
    }
}
