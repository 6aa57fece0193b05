package io.claviger.server.durable;

import io.claviger.engine.CorruptDataException;
import io.claviger.engine.LockMachine;
import io.claviger.server.log.ReplicatedLog;
import io.claviger.server.log.WriteAheadLog;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.Objects;
import java.util.Set;

/**
 * A copy of a server's state in one file. It restores the records and the counters of a server, but not its sessions
 * and grants, because their holders may have stopped or released them since.
 *
 * <p>The file contains secrets, such as the keys of locks, so only its owner may read it.
 */
public final class Backup {
    private static final int MAGIC = 0x434C5642;
    private static final int HEADER_BYTES = Integer.BYTES + Long.BYTES;

    private final Instant createdAt;
    private final LockMachine machine;

    private Backup(Instant createdAt, LockMachine machine) {
        this.createdAt = createdAt;
        this.machine = machine;
    }

    /**
     * Copies the state of a single server's data directory, even while the server uses it. <b>Blocks.</b>
     *
     * @throws IOException if the directory cannot be read
     */
    public static Backup of(Path directory) throws IOException {
        Instant begun = Instant.now();
        try {
            return of(directory, WriteAheadLog.copy(directory, ReplayedState::withHeapGuard), begun);
        } catch (InsufficientHeapException tooLarge) {
            throw tooLarge.asCommandFailure();
        } catch (CorruptDataException | IllegalStateException unreadable) {
            throw new IOException(
                    directory + " is damaged, or is not the data directory itself: " + unreadable.getMessage(),
                    unreadable);
        }
    }

    /**
     * Returns the backup of a state that was read from a data directory.
     *
     * @param begun when the reading began
     * @throws IOException if the state is empty
     */
    public static Backup of(Path directory, ReplayedState state, Instant begun) throws IOException {
        LockMachine machine = state.machine();
        if (machine == null) {
            throw new IOException(directory + " has no data yet");
        }
        return new Backup(begun, machine);
    }

    /**
     * Reads a backup from a file.
     *
     * @throws IOException if the file is not a complete backup, or cannot be read
     */
    public static Backup read(Path file) throws IOException {
        if (Files.isDirectory(file)) {
            throw new IOException(file + " is a directory, not a backup. To make a backup of a data directory, run:"
                    + " claviger backup --data-dir DIR FILE");
        }
        try (FileChannel opened = FileChannel.open(file, StandardOpenOption.READ)) {
            ByteBuffer in = opened.map(FileChannel.MapMode.READ_ONLY, 0, opened.size());
            if (in.remaining() < HEADER_BYTES || in.getInt() != MAGIC) {
                throw new IOException(file + " is not a backup");
            }
            Instant createdAt = Instant.ofEpochMilli(in.getLong());
            return new Backup(
                    createdAt, LockMachine.restore(in, new SecureRandom().nextLong(), new HeapHeadroomGuard()::check));
        } catch (InsufficientHeapException tooLarge) {
            throw tooLarge.asCommandFailure();
        } catch (CorruptDataException damaged) {
            throw new IOException(file + " is damaged: " + damaged.getMessage(), damaged);
        }
    }

    /**
     * Writes this backup to a file, durably. An existing file is replaced only when the new one is complete.
     *
     * @throws IOException if the file cannot be written, or is not a regular file
     */
    public void write(Path file) throws IOException {
        Path folder = Objects.requireNonNullElse(file.toAbsolutePath().getParent(), file);
        if (!Files.isDirectory(folder)) {
            throw new NoSuchFileException(folder.toString());
        }
        if (Files.exists(file) && !Files.isRegularFile(file, LinkOption.NOFOLLOW_LINKS)) {
            throw new IOException(file + " is not a regular file. Name a new file");
        }
        Path part = file.resolveSibling(file.getFileName() + ".part");
        Files.deleteIfExists(part);
        try {
            writePart(part);
            Files.move(part, file, StandardCopyOption.ATOMIC_MOVE);
        } catch (IOException failed) {
            Files.deleteIfExists(part);
            throw failed instanceof FileSystemException
                    ? failed
                    : new IOException(file + " cannot be written: " + failed.getMessage(), failed);
        }
        try (FileChannel opened = FileChannel.open(folder, StandardOpenOption.READ)) {
            opened.force(true);
        }
    }

    private void writePart(Path part) throws IOException {
        try (FileChannel file = FileChannel.open(
                part,
                Set.of(StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE),
                PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")))) {
            OutputStream out = new BufferedOutputStream(Channels.newOutputStream(file));
            out.write(ByteBuffer.allocate(HEADER_BYTES)
                    .putInt(MAGIC)
                    .putLong(createdAt.toEpochMilli())
                    .array());
            ReplayedState.writeSnapshot(machine, out);
            out.flush();
            file.force(true);
        }
    }

    /** Returns when this backup was made, by the wall clock. */
    public Instant createdAt() {
        return createdAt;
    }

    /** Returns the number of records. */
    public int records() {
        return machine.recordCount();
    }

    /** Returns for how long a client of the old server may still rely on a lock. */
    public Duration longestLease() {
        return Duration.ofNanos(machine.maxLeaseNanos());
    }

    /**
     * Creates a data directory with this backup for a new server. Its tokens and versions continue from the wall clock.
     *
     * @param directory must be unused, see {@link WriteAheadLog#requireUnused}
     * @throws IOException if the directory has data, or the wall clock is earlier than this backup
     */
    public void restore(Path directory) throws IOException {
        long wallMillis = System.currentTimeMillis();
        if (wallMillis < createdAt.toEpochMilli()) {
            throw new IOException("the clock of this machine is earlier than the backup, which is of " + createdAt
                    + ". Set the clock first: tokens must not go back");
        }
        long start = new WallClockTokenFloor(wallMillis).start();
        LockMachine restored = LockMachine.withRecordsOf(machine, start, new SecureRandom().nextLong());
        WriteAheadLog.create(directory, log -> {
            log.start(new NoOpReplica());
            LogRecovery.writeInitialState(log, restored);
        });
    }

    /** A replica that ignores everything, so that no second state is built from the entries that are written. */
    private static final class NoOpReplica implements ReplicatedLog.Replica {
        @Override
        public void restore(long index, ByteBuffer snapshot) {}

        @Override
        public void apply(long index, byte[] entry) {}

        @Override
        public byte[] stamp(byte[] entry) {
            return entry;
        }

        @Override
        public void diskFull(boolean full) {}

        @Override
        public void failed(Throwable cause) {
            // The entries fail too, and report it.
        }
    }
}
