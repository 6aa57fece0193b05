package io.claviger.server.log;

import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.Channels;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Properties;

/**
 * Reads and writes the file {@code claviger.properties}, which contains the version of a data directory's format. In a
 * cluster, it also records to which group the directory belongs.
 */
final class DataDirectoryFormat {
    private static final String FILE = "claviger.properties";
    private static final String FORMAT = "format";

    /** The format that is written. The log of format 1 has no command that raises the counters. */
    private static final String VERSION = "2";

    private static final List<String> READABLE = List.of("1", VERSION);
    private static final String NODE = "node";

    /** Is written instead of the version until a restore is complete. */
    private static final String RESTORING = "restoring";

    private DataDirectoryFormat() {}

    /**
     * Checks that this version of Claviger can read a directory. Writes the file into a new directory.
     *
     * @param data the name of a subdirectory that is created after the file; a directory that contains it is not new
     * @throws IOException if the file is missing, or names another version of the format
     */
    static void check(Disk disk, Path directory, String data) throws IOException {
        List<String> names = disk.list(directory);
        if (names.contains(FILE)) {
            String node = read(disk, directory.resolve(FILE)).getProperty(NODE);
            if (node != null) {
                throw new UserFacingIOException(
                        directory + " belongs to node '" + node + "' of a cluster. Start it with --node " + node
                                + " and --cluster, or choose another directory.");
            }
        } else if (names.contains(data)) {
            throw new UserFacingIOException(directory + " is not a data directory of Claviger: it has a subdirectory '"
                    + data + "', but no " + FILE + ". Choose another directory.");
        } else {
            write(disk, directory, VERSION);
        }
    }

    /** Returns the properties of a directory; empty if it is new. */
    static Properties properties(Disk disk, Path directory) throws IOException {
        return disk.list(directory).contains(FILE) ? read(disk, directory.resolve(FILE)) : new Properties();
    }

    /** Assigns a directory to a node of a cluster, for ever. */
    static void assignToNode(Disk disk, Path directory, String node, String peer, String group) throws IOException {
        write(disk, directory, VERSION + "\n" + NODE + "=" + node + "\npeer=" + peer + "\ngroup=" + group);
    }

    /** Gives the directory of a single server the newest format, so that older versions of Claviger refuse it. */
    static void upgradeSingleServer(Disk disk, Path directory) throws IOException {
        if (!VERSION.equals(properties(disk, directory).getProperty(FORMAT))) {
            write(disk, directory, VERSION);
        }
    }

    /** Marks a directory as incomplete. Until {@link #complete}, no server accepts it. */
    static void beginRestore(Disk disk, Path directory) throws IOException {
        write(disk, directory, RESTORING);
    }

    /** Marks a directory as complete. */
    static void complete(Disk disk, Path directory) throws IOException {
        write(disk, directory, VERSION);
    }

    private static void write(Disk disk, Path directory, String format) throws IOException {
        byte[] text = ("# The data of a Claviger server. Do not edit.\n" + FORMAT + "=" + format + "\n")
                .getBytes(StandardCharsets.ISO_8859_1);
        disk.writeAtomically(
                directory, FILE, file -> Channels.newOutputStream(file).write(text));
    }

    private static Properties read(Disk disk, Path file) throws IOException {
        Properties properties = new Properties();
        try (InputStream in = Channels.newInputStream(disk.open(file, StandardOpenOption.READ))) {
            properties.load(in);
        } catch (IllegalArgumentException malformed) {
            throw new DamagedLogException(file, 0, String.valueOf(malformed.getMessage()));
        }
        String format = properties.getProperty(FORMAT, "missing");
        if (format.equals(RESTORING)) {
            throw new UserFacingIOException(
                    file.getParent() + " contains an incomplete restore. Delete its files, and restore again.");
        }
        if (!READABLE.contains(format)) {
            throw new UserFacingIOException(
                    file + ": the format is " + format + ", but this version of Claviger reads only formats "
                            + String.join(" and ", READABLE)
                            + ". Start the version that wrote the directory.");
        }
        return properties;
    }
}
