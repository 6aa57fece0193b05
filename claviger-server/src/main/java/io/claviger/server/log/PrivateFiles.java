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
import java.nio.file.attribute.GroupPrincipal;
import java.nio.file.attribute.PosixFileAttributes;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates the files of a data directory for the server's user only, because they contain secrets. An existing file keeps
 * its mode, also when it is replaced, since an operator may have opened it to a reader such as a log collector.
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
        // Java 17 would refuse a link to a directory.
        if (!Files.isDirectory(directory)) {
            Files.createDirectories(directory, DIRECTORY);
        }
    }

    /** Makes a file private that a library has created. Its directory must be private, to protect it until now. */
    public static void restrict(Path file) {
        setMode(file, FILE.value());
    }

    /** Renames a file atomically. If it replaces another file, it takes that one's group and mode. */
    public static void rename(Path from, Path to) throws IOException {
        if (Files.isRegularFile(to)) {
            PosixFileAttributes replaced = Files.readAttributes(to, PosixFileAttributes.class);
            setGroup(from, replaced.group());
            setMode(from, replaced.permissions());
        }
        Files.move(from, to, StandardCopyOption.ATOMIC_MOVE);
    }

    private static void setGroup(Path file, GroupPrincipal group) {
        try {
            Files.setAttribute(file, "posix:group", group, LinkOption.NOFOLLOW_LINKS);
        } catch (IOException refused) {
            log.debug("Cannot give {} to the group {}, of which this user may be no member", file, group, refused);
        }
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
