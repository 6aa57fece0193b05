package io.claviger.server.log;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Keeps a second server out of a data directory, by a lock on the file {@code lock}. The file contains the process id
 * of the lock's holder. If the process is killed, the operating system releases the lock.
 */
final class DataDirectoryLock implements Closeable {
    private static final int MAX_PID_DIGITS = 20;

    /**
     * The directories that this process has locked. When a process closes a file, Linux releases all its locks on that
     * file. So a second server in this process must not even open the file.
     */
    private static final Set<Path> HELD = ConcurrentHashMap.newKeySet();

    private final Path directory;
    private final FileChannel file;

    private DataDirectoryLock(Path directory, FileChannel file) {
        this.directory = directory;
        this.file = file;
    }

    /**
     * Locks a directory.
     *
     * @throws IOException if another server uses the directory; the message names the directory and the server's
     *     process
     */
    static DataDirectoryLock acquire(Path directory) throws IOException {
        Path real = directory.toRealPath();
        String pid = Long.toString(ProcessHandle.current().pid());
        if (!HELD.add(real)) {
            throw inUse(directory, pid);
        }
        try {
            return new DataDirectoryLock(real, lock(directory, pid));
        } catch (IOException | RuntimeException | Error failed) {
            HELD.remove(real);
            throw failed;
        }
    }

    private static FileChannel lock(Path directory, String pid) throws IOException {
        FileChannel file = PrivateFiles.open(
                directory.resolve("lock"),
                StandardOpenOption.CREATE,
                StandardOpenOption.READ,
                StandardOpenOption.WRITE);
        try {
            if (file.tryLock() == null) {
                ByteBuffer holder = ByteBuffer.allocate(MAX_PID_DIGITS);
                file.read(holder);
                throw inUse(directory, US_ASCII.decode(holder.flip()).toString());
            }
            file.truncate(0);
            file.write(US_ASCII.encode(pid));
            return file;
        } catch (IOException | RuntimeException | Error failed) {
            file.close();
            throw failed;
        }
    }

    private static IOException inUse(Path directory, String pid) {
        String process = pid.matches("\\d+") ? " (process " + pid + ")" : "";
        return new UserFacingIOException("the data directory " + directory + " is in use by another server" + process
                + ". Stop that server, or choose another directory.");
    }

    @Override
    public void close() throws IOException {
        file.close();
        HELD.remove(directory);
    }
}
