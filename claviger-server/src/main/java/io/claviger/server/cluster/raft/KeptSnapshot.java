package io.claviger.server.cluster.raft;

import com.alipay.sofa.jraft.entity.RaftOutter.SnapshotMeta;
import io.claviger.engine.CorruptDataException;
import io.claviger.internal.OsErrorCode;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A snapshot that a running node has stored. Remembers what its files must say, and whether they do. Thread-safe. */
final class KeptSnapshot {
    private static final Logger log = LoggerFactory.getLogger(KeptSnapshot.class);

    private final Path directory;
    private final SnapshotMeta meta;
    private final Runnable delete;
    private final AtomicInteger users = new AtomicInteger(1);
    private volatile boolean isDamaged;
    private volatile long damagedNanos;

    /**
     * Creates a snapshot with one user.
     *
     * @param delete runs when the last user has released it
     */
    KeptSnapshot(Path directory, SnapshotMeta meta, Runnable delete) {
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

    /** Adds a user. The snapshot must still have one. */
    void retain() {
        users.incrementAndGet();
    }

    /** Removes a user. After the last one, the executor deletes the files. */
    void release(Executor deleting) {
        if (users.decrementAndGet() == 0) {
            deleting.execute(delete);
        }
    }

    /**
     * Reads all files. <b>Blocks.</b>
     *
     * @throws CorruptDataException if they are damaged or missing
     * @throws IOException if they cannot be read now, for example because too many files are open
     */
    StoredSnapshot check() throws IOException {
        try {
            StoredSnapshot found = StoredSnapshot.check(directory);
            if (!found.meta().equals(meta)) {
                throw new CorruptDataException(directory + " is damaged: its description has changed");
            }
            return found;
        } catch (IOException unreadable) {
            throw noted(damageOf(directory, unreadable));
        } catch (CorruptDataException damaged) {
            throw noted(damaged);
        }
    }

    /**
     * Returns the damage that a failed read shows: a file is missing, or the disk cannot deliver it.
     *
     * @throws IOException if the failure says nothing about the files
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

    /** Words a failure that is no damage. */
    static String notReadable(String directory, IOException cause) {
        return directory + " cannot be read: " + cause
                + ". Check its permissions and the limit of open files, and start this node again";
    }

    private synchronized CorruptDataException noted(CorruptDataException damage) {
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

    void repaired() {
        isDamaged = false;
    }
}
