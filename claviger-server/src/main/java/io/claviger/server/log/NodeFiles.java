package io.claviger.server.log;

import io.claviger.server.log.ReplicatedLog.State;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.Properties;

/**
 * The data directory of a node, for reading only. It is not locked, so the node may run.
 *
 * @param node the name of the node
 * @param hasFormerFormat whether the directory has format 1, see {@link NodeUpgrade}
 */
public record NodeFiles(Path directory, String node, boolean hasFormerFormat) {
    /**
     * Reads to which node a directory belongs.
     *
     * @return empty if it belongs to no cluster
     * @throws IOException if it cannot be read, or is that of a node which still waits for its first data
     */
    public static Optional<NodeFiles> of(Path directory) throws IOException {
        Properties known = DirectoryFormat.properties(new LocalDisk(), directory);
        if (known.isEmpty() && Files.isDirectory(directory.resolve(ClusterDirectory.LOG))) {
            throw new ExplainedException(
                    directory + " has no data yet: its node has not joined a cluster. Back up another node");
        }
        boolean isFormer = NodeUpgrade.FORMER_FORMAT.equals(known.getProperty("format"));
        return Optional.ofNullable(known.getProperty("node")).map(node -> new NodeFiles(directory, node, isFormer));
    }

    /** Returns the directory for the log of the cluster. */
    public Path log() {
        return directory.resolve(ClusterDirectory.LOG);
    }

    /** Reads the data of the single server that the node was, if the directory still has it. */
    public void readDataOfOneServer(State target) throws IOException {
        if (Files.exists(directory.resolve(FileLog.LOG))) {
            FileLog.read(LocalDisk.withoutDeleting(), directory, target);
        }
    }
}
