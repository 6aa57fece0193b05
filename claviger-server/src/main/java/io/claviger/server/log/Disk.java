package io.claviger.server.log;

import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.SeekableByteChannel;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.concurrent.ConcurrentSkipListSet;

/** The file operations of the log. Tests replace them to simulate a power loss, a full disk and a failed fsync. */
interface Disk {
    /** The suffix of the names of incomplete files. */
    String PARTIAL_SUFFIX = ".part";

    /** How many bytes {@link #extend} writes at once: 64 KiB. */
    int ZEROS_PER_WRITE = 64 << 10;

    /** Creates a directory and its missing parents, durably. Does nothing if the directory exists. */
    void createDirectory(Path directory) throws IOException;

    /** Locks a directory against other servers until the result is closed. */
    Closeable lock(Path directory) throws IOException;

    /** Returns the names of the files in a directory. */
    List<String> list(Path directory) throws IOException;

    SeekableByteChannel open(Path file, OpenOption... options) throws IOException;

    /** Returns the content of a file. */
    default ByteBuffer read(Path file) throws IOException {
        try (InputStream in = Channels.newInputStream(open(file, StandardOpenOption.READ))) {
            return ByteBuffer.wrap(in.readAllBytes());
        }
    }

    /** Makes the content of a file durable. The file must come from {@link #open}. */
    void sync(SeekableByteChannel file) throws IOException;

    /** Renames a file. Replaces an existing file with the new name. */
    void rename(Path from, Path to) throws IOException;

    /** Deletes a file or an empty directory. Returns false if it does not exist. */
    boolean delete(Path file) throws IOException;

    /** Deletes a file, or a directory with its content. Does nothing if it does not exist. */
    default void deleteTree(Path path) throws IOException {
        try {
            delete(path);
        } catch (DirectoryNotEmptyException notEmpty) {
            for (String name : list(path)) {
                deleteTree(path.resolve(name));
            }
            delete(path);
        }
    }

    /** Makes the changes of a directory durable: new, renamed and deleted files. */
    void syncDirectory(Path directory) throws IOException;

    /** Returns the names in a directory that are numbers. */
    default ConcurrentSkipListSet<Long> listNumbers(Path directory) throws IOException {
        ConcurrentSkipListSet<Long> numbers = new ConcurrentSkipListSet<>();
        for (String name : list(directory)) {
            if (isNumber(name)) {
                numbers.add(Long.valueOf(name));
            }
        }
        return numbers;
    }

    static boolean isNumber(String name) {
        return name.matches("\\d{1,18}");
    }

    /** Writes a file that appears either complete or not at all, even if the power fails. */
    default void writeAtomically(Path directory, String name, ContentWriter content) throws IOException {
        Path part = directory.resolve(name + PARTIAL_SUFFIX);
        try {
            try (SeekableByteChannel file = open(
                    part, StandardOpenOption.CREATE, StandardOpenOption.TRUNCATE_EXISTING, StandardOpenOption.WRITE)) {
                content.writeTo(file);
                sync(file);
            }
            rename(part, directory.resolve(name));
        } catch (IOException | RuntimeException | Error failed) {
            // Delete the incomplete file, because the disk may be full.
            delete(part);
            throw failed;
        }
        syncDirectory(directory);
    }

    /** Fills the end of a file with zeros, so that its disk space is allocated. */
    static void extend(SeekableByteChannel file, long size) throws IOException {
        ByteBuffer zeros = ByteBuffer.allocate(ZEROS_PER_WRITE);
        for (long at = file.size(); at < size; at = file.size()) {
            file.position(at);
            file.write(zeros.clear().limit((int) Math.min(ZEROS_PER_WRITE, size - at)));
        }
    }

    /** Writes the content of a new file. */
    @FunctionalInterface
    interface ContentWriter {
        void writeTo(SeekableByteChannel file) throws IOException;
    }
}
