package io.claviger.server.log;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFileAttributes;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates the files of a data directory for the server's user only, because they contain secrets. An existing file keeps
 * its mode, since an operator may have opened it to a reader.
 *
 * <p>A server must never change the owner or the group of a file. Users have copies of a systemd unit whose filter kills
 * the process for any {@code chown}, even for one that changes nothing.
 */
public final class PrivateFiles {
    static final FileAttribute<Set<PosixFilePermission>> DIRECTORY = permissions("rwx------");
    private static final FileAttribute<Set<PosixFilePermission>> FILE = permissions("rw-------");

    private static final Logger log = LoggerFactory.getLogger(PrivateFiles.class);

    private PrivateFiles() {}

    private static FileAttribute<Set<PosixFilePermission>> permissions(String text) {
        return PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString(text));
    }

    /** Opens a file. If the options create it, it is private. */
    static FileChannel open(Path file, OpenOption... options) throws IOException {
        return FileChannel.open(file, Set.of(options), FILE);
    }

    /** Creates an empty file, unless it exists. */
    public static void createIfMissing(Path file) throws IOException {
        open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE).close();
    }

    /** Creates a directory and its parents, unless they exist. Does not make them durable. */
    public static void createDirectories(Path directory) throws IOException {
        Files.createDirectories(directory, DIRECTORY);
    }

    /** Returns whether only its owner may use a file. An ACL that admits others shows in the mode too. */
    public static boolean isPrivate(Path file) throws IOException {
        return FILE.value().containsAll(Files.getPosixFilePermissions(file));
    }

    /** Makes a file private that a library has created. Its directory must be private, to protect it until now. */
    public static void restrict(Path file) {
        setMode(file, FILE.value());
    }

    /**
     * Renames a file atomically. If it replaces a file of the same group, it takes that one's mode. The mode of a file
     * of another group would admit the wrong users.
     */
    public static void rename(Path from, Path to) throws IOException {
        if (Files.isRegularFile(to)) {
            PosixFileAttributes replaced = Files.readAttributes(to, PosixFileAttributes.class);
            PosixFileAttributes replacement = Files.readAttributes(from, PosixFileAttributes.class);
            if (replacement.group().equals(replaced.group())) {
                setMode(from, replaced.permissions());
            }
        }
        Files.move(from, to, StandardCopyOption.ATOMIC_MOVE);
    }

    private static void setMode(Path file, Set<PosixFilePermission> mode) {
        // The target of a link may lie outside of the data directory.
        if (!Files.isRegularFile(file, LinkOption.NOFOLLOW_LINKS)) {
            return;
        }
        try {
            Files.setPosixFilePermissions(file, mode);
        } catch (IOException refused) {
            // Some volumes take all modes from their mount options. A server must still store its data there.
            log.debug("Cannot change the mode of {}", file, refused);
        }
    }
}
