package io.claviger.server.log;

import io.claviger.server.log.ReplicatedLog.ReplayTarget;
import java.io.Closeable;
import java.io.IOException;
import java.nio.channels.SeekableByteChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.security.SecureRandom;
import java.util.List;
import java.util.Optional;
import java.util.Properties;
import java.util.UUID;

/**
 * The data directory of a node of a cluster. It decides to which group the node belongs, regardless of the options. A
 * directory belongs to one group for ever. If it is lost, the node becomes a new member, because its earlier votes are
 * lost.
 */
public final class NodeDataDirectory implements Closeable {
    static final String LOG = "cluster";
    private static final int PEER_BITS = 32;

    private final Disk disk = new LocalDisk();
    private final Path directory;
    private final String node;
    private final Closeable lock;
    private final String peer;
    private Optional<UUID> group;

    private NodeDataDirectory(Path directory, String node) throws IOException {
        this.directory = directory;
        this.node = node;
        disk.createDirectory(directory);
        lock = disk.lock(directory);
        try {
            Properties known = DataDirectoryFormat.properties(disk, directory);
            String owner = known.getProperty("node", node);
            if (!owner.equals(node)) {
                throw new UserFacingIOException(directory + " belongs to node '" + owner + "', not to '" + node
                        + "'. Choose another directory, or start node " + owner + ".");
            }
            peer = known.getProperty(
                    "peer", node + "-" + Long.toString(new SecureRandom().nextLong() >>> PEER_BITS, PEER_BITS));
            group = Optional.ofNullable(known.getProperty("group")).map(UUID::fromString);
        } catch (IOException | RuntimeException failed) {
            lock.close();
            throw failed;
        }
    }

    /**
     * Locks a directory for a node. Creates the directory if it is missing.
     *
     * @throws IOException if the directory is in use, or belongs to another node
     */
    public static NodeDataDirectory open(Path directory, String node) throws IOException {
        return new NodeDataDirectory(directory, node);
    }

    /** Returns the id of this member, which begins with the name of the node. */
    public String peer() {
        return peer;
    }

    /** Returns the group to which this directory belongs; empty if it is new. */
    public synchronized Optional<UUID> group() {
        return group;
    }

    /**
     * Assigns this directory to a group, for ever.
     *
     * @throws IOException if it belongs to another group, or cannot be written
     */
    public synchronized void assignToGroup(UUID joined) throws IOException {
        if (group.isPresent() && !group.get().equals(joined)) {
            throw new UserFacingIOException(
                    "node '" + node + "' belongs to another cluster. To use it here, delete " + directory);
        }
        if (group.isEmpty()) {
            DataDirectoryFormat.assignToNode(disk, directory, node, peer, joined.toString());
            group = Optional.of(joined);
        }
    }

    /**
     * Returns the directory for the log of the cluster. Files of a group that this directory was not assigned to are
     * deleted: an earlier start was interrupted, and they contain nothing that was committed.
     */
    public Path log() throws IOException {
        Path log = directory.resolve(LOG);
        if (group().isEmpty()) {
            disk.deleteTree(log);
        }
        disk.createDirectory(log);
        return log;
    }

    /** Returns whether the directory has the data of a single server, which has not become a cluster yet. */
    public boolean hasSingleServerData() throws IOException {
        return disk.list(directory).contains(WriteAheadLog.LOG);
    }

    /** Reads the data of a single server. */
    public void readSingleServerData(ReplayTarget target) throws IOException {
        WriteAheadLog.read(disk, directory, target);
    }

    /** Opens an empty file beside the log of the cluster. It is deleted when it is closed, or the process ends. */
    public SeekableByteChannel openScratchFile() throws IOException {
        return disk.open(
                directory.resolve(LOG).resolve("scratch"),
                StandardOpenOption.CREATE,
                StandardOpenOption.TRUNCATE_EXISTING,
                StandardOpenOption.READ,
                StandardOpenOption.WRITE,
                StandardOpenOption.DELETE_ON_CLOSE);
    }

    /** Deletes the data of a single server, because the cluster has it now. */
    public void deleteSingleServerData() throws IOException {
        for (String name : List.of(WriteAheadLog.LOG, WriteAheadLog.SNAPSHOT, DiskSpacePreallocator.RESERVE)) {
            disk.deleteTree(directory.resolve(name));
        }
    }

    @Override
    public void close() throws IOException {
        lock.close();
    }
}
