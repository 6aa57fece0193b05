package io.claviger.server.log;

import io.claviger.server.log.ReplicatedLog.ReplayTarget;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.Properties;

/**
 * The data directory of a node, for reading only. It is not locked, so the node may run.
 *
 * @param node the name of the node
 * @param hasLegacyFormat whether the directory has format 1, see {@link DataDirectoryUpgrade}
 */
public record ReadOnlyNodeDirectory(Path directory, String node, boolean hasLegacyFormat) {
    /**
     * Reads to which node a directory belongs.
     *
     * @return empty if it belongs to no cluster
     * @throws IOException if it cannot be read, or is that of a node which still waits for its first data
     */
    public static Optional<ReadOnlyNodeDirectory> of(Path directory) throws IOException {
        Properties known = DataDirectoryFormat.properties(new LocalDisk(), directory);
        if (known.isEmpty() && Files.isDirectory(directory.resolve(NodeDataDirectory.LOG))) {
            throw new UserFacingIOException(
                    directory + " has no data yet: its node has not joined a cluster. Back up another node");
        }
        boolean isLegacy = DataDirectoryUpgrade.LEGACY_FORMAT.equals(known.getProperty("format"));
        return Optional.ofNullable(known.getProperty("node"))
                .map(node -> new ReadOnlyNodeDirectory(directory, node, isLegacy));
    }

    /** Returns the directory for the log of the cluster. */
    public Path log() {
        return directory.resolve(NodeDataDirectory.LOG);
    }

    /** Reads the data of the single server that the node was, if the directory still has it. */
    public void readSingleServerData(ReplayTarget target) throws IOException {
        if (Files.exists(directory.resolve(WriteAheadLog.LOG))) {
            WriteAheadLog.read(LocalDisk.withoutDeleting(), directory, target);
        }
    }
}
