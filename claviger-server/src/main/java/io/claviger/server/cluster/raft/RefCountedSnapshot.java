package io.claviger.server.cluster.raft;

import com.alipay.sofa.jraft.entity.RaftOutter.SnapshotMeta;
import io.claviger.engine.CorruptDataException;
import io.claviger.internal.failure.OsErrorCode;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A reference-counted snapshot that a running node has stored. Remembers the metadata that its files must have, and
 * whether they are damaged. Thread-safe.
 */
final class RefCountedSnapshot {
    private static final Logger log = LoggerFactory.getLogger(RefCountedSnapshot.class);

    private final Path directory;
    private final SnapshotMeta meta;
    private final Runnable delete;
    private final AtomicInteger references = new AtomicInteger(1);
    private volatile boolean isDamaged;
    private volatile long damagedNanos;

    /**
     * Creates a snapshot with one reference.
     *
     * @param delete runs when the last reference is released
     */
    RefCountedSnapshot(Path directory, SnapshotMeta meta, Runnable delete) {
        this.directory = directory;
        this.meta = meta;
        this.delete = delete;
    }

    Path directory() {
        return directory;
    }

    SnapshotMeta meta() {
        return meta;
    }

    long index() {
        return meta.getLastIncludedIndex();
    }

    /** Adds a reference. The snapshot must still have one. */
    void retain() {
        references.incrementAndGet();
    }

    /** Removes a reference. After the last one, the executor deletes the files. */
    void release(Executor deleteExecutor) {
        if (references.decrementAndGet() == 0) {
            deleteExecutor.execute(delete);
        }
    }

    /**
     * Reads all files. <b>Blocks.</b>
     *
     * @throws CorruptDataException if they are damaged or missing
     * @throws IOException if they cannot be read now, for example because too many files are open
     */
    VerifiedSnapshot check() throws IOException {
        try {
            VerifiedSnapshot found = VerifiedSnapshot.check(directory);
            if (!found.meta().equals(meta)) {
                throw new CorruptDataException(directory + " is damaged: its description has changed");
            }
            return found;
        } catch (IOException unreadable) {
            throw markDamaged(damageOf(directory, unreadable));
        } catch (CorruptDataException damaged) {
            throw markDamaged(damaged);
        }
    }

    /**
     * Returns the damage that a failed read shows: a file is missing, or the disk cannot deliver it.
     *
     * @throws IOException if the failure does not indicate damage
     */
    static CorruptDataException damageOf(Path directory, IOException cause) throws IOException {
        if (cause instanceof NoSuchFileException missing) {
            return new CorruptDataException(directory + " is damaged: " + missing.getFile() + " is missing");
        }
        if (OsErrorCode.of(cause) == OsErrorCode.DAMAGED_STORAGE) {
            return new CorruptDataException(directory + " is damaged: " + cause);
        }
        throw cause;
    }

    /** Returns the message for a read failure that is not caused by damage. */
    static String notReadable(String directory, IOException cause) {
        return directory + " cannot be read: " + cause
                + ". Check its permissions and the limit of open files, and start this node again";
    }

    private synchronized CorruptDataException markDamaged(CorruptDataException damage) {
        if (!isDamaged) {
            damagedNanos = System.nanoTime();
            isDamaged = true;
            log.error("{}. This node does not use or send that snapshot. Check its disk", damage.getMessage());
        }
        return damage;
    }

    boolean isDamaged() {
        return isDamaged;
    }

    /** Returns whether damage was found longer ago than this, and is not repaired. */
    boolean isDamagedFor(long nanos) {
        return isDamaged && System.nanoTime() - damagedNanos > nanos;
    }

    void markRepaired() {
        isDamaged = false;
    }
}
