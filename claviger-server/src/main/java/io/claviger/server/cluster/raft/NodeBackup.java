package io.claviger.server.cluster.raft;

import com.alipay.sofa.jraft.entity.LogId;
import io.claviger.engine.CorruptDataException;
import io.claviger.server.durable.Backup;
import io.claviger.server.durable.InsufficientHeapException;
import io.claviger.server.durable.ReplayedState;
import io.claviger.server.log.DamagedLogException;
import io.claviger.server.log.ReadOnlyNodeDirectory;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Optional;

/**
 * A backup of a cluster, from the data directory of one node.
 *
 * <p>It contains every entry that the node has stored. A node does not store which of them are committed, and
 * leaving the newest ones out could lose a committed change. So the backup can end with changes whose clients got no
 * response. If the node lags, it lacks the newest changes.
 *
 * @param node the name of the node
 * @param term the term of the last entry. Of two backups, the one with the greater term is newer
 * @param entry the index of the last entry. It decides between equal terms
 */
public record NodeBackup(Backup backup, String node, long term, long entry) {
    private static final int ATTEMPTS = 5;

    /**
     * Copies the state of a node, even while it runs. Changes no file. <b>Blocks.</b>
     *
     * @return empty if the directory belongs to no cluster
     * @throws IOException if the directory cannot be read, or has no state yet
     */
    public static Optional<NodeBackup> of(Path directory) throws IOException {
        for (int attempt = 1; ; attempt++) {
            Optional<ReadOnlyNodeDirectory> files = ReadOnlyNodeDirectory.of(directory);
            try {
                return files.isEmpty() ? Optional.empty() : Optional.of(of(files.get()));
            } catch (NoSuchFileException replaced) {
                // The node may have converted its directory meanwhile, or deleted the data of the server that it was.
                if (attempt == ATTEMPTS) {
                    throw damaged(directory, replaced.getFile() + " is missing", replaced);
                }
            } catch (InsufficientHeapException tooLarge) {
                throw tooLarge.asCommandFailure();
            } catch (DamagedLogException | CorruptDataException | IllegalStateException unreadable) {
                throw damaged(directory, String.valueOf(unreadable.getMessage()), unreadable);
            }
        }
    }

    private static NodeBackup of(ReadOnlyNodeDirectory files) throws IOException {
        JRaftGlobalSettings.prepare();
        Instant begun = Instant.now();
        OfflineRaftLog log = files.hasLegacyFormat()
                ? LegacyJournalConverter.read(files.log())
                : OfflineRaftLog.read(files.log().resolve(LegacyJournalConverter.JRAFT_DIRECTORY));
        LogId last = log.replay();
        ReplayedState state = log.state();
        if (state.isEmpty()) {
            // The node may have been a single server whose data the cluster has not taken over yet.
            files.readSingleServerData(state);
        }
        Backup backup = Backup.of(files.directory(), state, begun);
        return new NodeBackup(backup, files.node(), last.getTerm(), last.getIndex());
    }

    private static IOException damaged(Path directory, String reason, Exception cause) {
        return new IOException(
                "the data in " + directory + " is incomplete: " + reason + ". Back up another node", cause);
    }
}
