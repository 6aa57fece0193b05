package io.claviger.cli.access;

import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFileAttributes;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;

/**
 * Replaces a file atomically, one process at a time. Readers see the old content or the new one, also after a crash or
 * with a full disk. The new file has the owner, the mode and the extended attributes of the old one, and links to it
 * stay.
 *
 * <p>The lock is the system's lock of the file itself, so none is left behind. A process loses such a lock when it
 * closes any descriptor of the file. So all stay open until the end, and a process can have only one such object.
 */
final class AtomicFileReplacer implements Closeable {
    private final Path file;
    private final Path next;
    private final List<FileChannel> channels = new ArrayList<>();
    private boolean isNew;
    private boolean isLocked;

    private AtomicFileReplacer(Path file) {
        this.file = file;
        this.next = file.resolveSibling(".claviger-" + UUID.randomUUID() + ".tmp");
        // A user may press Ctrl-C while this process waits for another one.
        next.toFile().deleteOnExit();
    }

    /**
     * Waits until no other process changes the file.
     *
     * @param create whether a missing file counts as empty
     */
    static AtomicFileReplacer open(Path path, boolean create) throws IOException {
        while (true) {
            boolean isNew = create && createIfMissing(path);
            AtomicFileReplacer locked;
            try {
                locked = new AtomicFileReplacer(path.toRealPath());
            } catch (NoSuchFileException missing) {
                if (!create || Files.isSymbolicLink(path)) {
                    throw missing;
                }
                // Another process has created the file, and has failed.
                continue;
            }
            locked.isNew = isNew;
            try {
                if (locked.lock()) {
                    return locked;
                }
            } catch (IOException failed) {
                locked.close();
                throw failed;
            }
            locked.close();
        }
    }

    private static boolean createIfMissing(Path path) throws IOException {
        try {
            Files.createFile(path);
            return true;
        } catch (FileAlreadyExistsException exists) {
            return false;
        }
    }

    /** Returns false if another process has replaced the file meanwhile. */
    private boolean lock() throws IOException {
        if (Files.exists(file) && !Files.isRegularFile(file)) {
            throw new FileSystemException(null, null, "it is not a regular file");
        }
        try {
            Files.copy(file, next, StandardCopyOption.COPY_ATTRIBUTES);
            channel().lock();
            // Java refuses a second lock exactly if the path still names the locked file.
            channel().tryLock();
            return false;
        } catch (OverlappingFileLockException sameFile) {
            isLocked = true;
            return true;
        } catch (NoSuchFileException removed) {
            return false;
        }
    }

    private FileChannel channel() throws IOException {
        channels.add(FileChannel.open(file, StandardOpenOption.READ, StandardOpenOption.WRITE));
        return channels.get(channels.size() - 1);
    }

    /** Returns the content, or its first bytes if it has more. */
    byte[] read(int maxBytes) throws IOException {
        return Channels.newInputStream(channels.get(0)).readNBytes(maxBytes);
    }

    /** Writes the new content to the disk. Readers do not see it until {@link #commit}. */
    void prepare(byte[] content) throws IOException {
        PosixFileAttributes old = Files.readAttributes(file, PosixFileAttributes.class);
        PosixFileAttributes copy = Files.readAttributes(next, PosixFileAttributes.class);
        if (!old.owner().equals(copy.owner()) || !old.group().equals(copy.group())) {
            throw new FileSystemException(
                    null, null, "its owner " + old.owner() + ":" + old.group() + " cannot be kept. Run this with sudo");
        }
        try (FileChannel out = FileChannel.open(next, StandardOpenOption.WRITE, StandardOpenOption.TRUNCATE_EXISTING)) {
            ByteBuffer bytes = ByteBuffer.wrap(content);
            while (bytes.hasRemaining()) {
                out.write(bytes);
            }
            out.force(true);
        }
    }

    /** Replaces the file by the prepared content. */
    void commit() throws IOException {
        Files.move(next, file, StandardCopyOption.ATOMIC_MOVE);
        isNew = false;
        try (FileChannel directory = FileChannel.open(file.resolveSibling(""))) {
            directory.force(true);
        } catch (IOException unsupported) {
            // The file is replaced. Some file systems cannot sync a directory.
        }
    }

    @Override
    public void close() throws IOException {
        try {
            Files.deleteIfExists(next);
            if (isNew && isLocked && channels.get(0).size() == 0) {
                Files.delete(file);
            }
        } finally {
            for (FileChannel channel : channels) {
                channel.close();
            }
        }
    }
}
