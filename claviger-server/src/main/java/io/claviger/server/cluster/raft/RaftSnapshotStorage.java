package io.claviger.server.cluster.raft;

import com.alipay.sofa.jraft.entity.RaftOutter.SnapshotMeta;
import com.alipay.sofa.jraft.option.RaftOptions;
import com.alipay.sofa.jraft.option.SnapshotCopierOptions;
import com.alipay.sofa.jraft.storage.snapshot.Snapshot;
import com.alipay.sofa.jraft.storage.snapshot.SnapshotCopier;
import com.alipay.sofa.jraft.storage.snapshot.SnapshotReader;
import com.alipay.sofa.jraft.storage.snapshot.local.LocalSnapshotStorage;
import com.alipay.sofa.jraft.util.Endpoint;
import com.alipay.sofa.jraft.util.Utils;
import io.claviger.engine.CorruptDataException;
import io.claviger.server.limits.LogRateLimiter;
import io.claviger.server.log.PrivateFiles;
import io.claviger.server.log.UserFacingIOException;
import io.claviger.server.log.WriteAheadLog;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores the snapshots of a node in JRaft's directory, with the checks that JRaft lacks. Thread-safe.
 *
 * <p>A snapshot becomes the newest one only if its files are durable, intact and belong together, and if its index is greater
 * than that of the last one. Otherwise the last one stays. JRaft lets a node make or receive only one snapshot at a time.
 */
final class RaftSnapshotStorage extends LocalSnapshotStorage {
    /** JRaft's name for the directory that it renames. */
    private static final String DRAFT = "temp";

    private static final String REPAIR = "repair";
    private static final Logger log = LoggerFactory.getLogger(RaftSnapshotStorage.class);

    private final Path directory;
    private final Executor background;
    private final SnapshotStep.Listener steps;
    private final SnapshotRetryBackoff downloadBackoff = new SnapshotRetryBackoff();
    private final LogRateLimiter downloadWarning = new LogRateLimiter();
    private volatile @Nullable Endpoint address;

    // Changed under the monitor, which is never held while the disk is used.
    private volatile @Nullable RefCountedSnapshot newest;
    private final List<RefCountedSnapshot> former = new ArrayList<>();

    private RaftSnapshotStorage(Path directory, Executor background, SnapshotStep.Listener steps) {
        super(directory.toString(), null, new RaftOptions());
        this.directory = directory;
        this.background = background;
        this.steps = steps;
    }

    /**
     * Creates the directory if it is missing, and deletes all snapshots except the newest one that can be used. <b>Blocks.</b>
     *
     * @param firstEntry the index at which the journal begins
     * @throws CorruptDataException if the journal needs a snapshot that is damaged or missing. Then no file is changed
     */
    static RaftSnapshotStorage open(Path directory, long firstEntry, Executor background, SnapshotStep.Listener steps)
            throws IOException {
        Optional<VerifiedSnapshot> usable;
        try {
            usable = choose(directory, firstEntry);
        } catch (IOException noDamage) {
            throw new UserFacingIOException(RefCountedSnapshot.notReadable(directory.toString(), noDamage), noDamage);
        }
        SnapshotDraft.delete(directory.resolve(REPAIR));
        RaftSnapshotStorage files = new RaftSnapshotStorage(directory, background, steps);
        files.prepare();
        usable.ifPresent(snapshot -> files.keep(snapshot.meta()));
        return files;
    }

    /** A node keeps the former snapshot and its entries until it has loaded the next one. So it can go back. */
    private static Optional<VerifiedSnapshot> choose(Path directory, long firstEntry) throws IOException {
        List<Path> all = VerifiedSnapshot.allIn(directory);
        List<CorruptDataException> damages = new ArrayList<>();
        VerifiedSnapshot intact = null;
        while (intact == null && damages.size() < all.size()) {
            Path next = all.get(damages.size());
            try {
                intact = VerifiedSnapshot.check(next);
            } catch (IOException unreadable) {
                damages.add(RefCountedSnapshot.damageOf(next, unreadable));
            } catch (CorruptDataException damaged) {
                damages.add(damaged);
            }
        }
        if ((intact == null ? 0 : intact.index()) < firstEntry - 1) {
            throw damages.isEmpty()
                    ? new CorruptDataException(
                            "the snapshot of entry " + (firstEntry - 1) + " is missing in " + directory)
                    : damages.get(0);
        }
        for (int i = 0; i < damages.size(); i++) {
            log.error(
                    "{}. This node deletes that snapshot, and continues from its journal. Check its disk",
                    damages.get(i).getMessage());
            SnapshotDraft.delete(all.get(i));
        }
        return Optional.ofNullable(intact);
    }

    private void prepare() throws IOException {
        PrivateFiles.createDirectories(directory);
        try {
            if (!super.init(null)) {
                throw new IOException(directory + " cannot be written");
            }
        } catch (NumberFormatException notASnapshot) {
            throw new IOException(
                    directory + " contains a file that is named like a snapshot, but is none. Move it away",
                    notASnapshot);
        }
        Utils.fsync(directory.resolve("..").toFile());
    }

    /** Does nothing: {@link #open(Path, long, Executor, SnapshotStep.Listener)} has done it. */
    @Override
    public boolean init(@Nullable Void unused) {
        return true;
    }

    @Override
    public void setServerAddr(Endpoint own) {
        super.setServerAddr(own);
        address = own;
    }

    // ------------------------------------------------------------------------------------------ reading

    /** Returns the description of the newest snapshot. */
    Optional<SnapshotMeta> newest() {
        return Optional.ofNullable(newest).map(RefCountedSnapshot::meta);
    }

    /** Opens the newest snapshot; null if there is none. Never blocks. */
    @Override
    public synchronized @Nullable PinnedSnapshotReader open() {
        RefCountedSnapshot current = newest;
        if (current == null) {
            return null;
        }
        current.retain();
        return new PinnedSnapshotReader(current, address, background, steps);
    }

    /** Returns the snapshot that was just received. JRaft never closes it, and stores no other until it is loaded. */
    @Nullable
    SnapshotReader openForLoading() {
        try (PinnedSnapshotReader received = open()) {
            return received;
        }
    }

    /**
     * Checks a snapshot, and returns its state, which is outside the heap. <b>Blocks.</b>
     *
     * @throws CorruptDataException if it is damaged
     */
    static ByteBuffer read(SnapshotReader snapshot) throws IOException {
        return ((PinnedSnapshotReader) snapshot).snapshot().check().state();
    }

    /** Returns whether a check has found the newest snapshot damaged. */
    boolean isDamaged() {
        RefCountedSnapshot current = newest;
        return current != null && current.isDamaged();
    }

    /** Returns whether that was longer ago than this. */
    boolean isDamagedFor(long nanos) {
        RefCountedSnapshot current = newest;
        return current != null && current.isDamagedFor(nanos);
    }

    // ------------------------------------------------------------------------------------------ writing

    /** Never fails, because JRaft would stop the node. */
    @Override
    public SnapshotDraft create() {
        return new SnapshotDraft(directory.resolve(DRAFT), this, steps);
    }

    @Override
    public @Nullable SnapshotCopier startToCopyFrom(String uri, SnapshotCopierOptions copierOptions) {
        SnapshotDownload download = new SnapshotDownload(this, background, downloadBackoff, downloadWarning);
        if (!downloadBackoff.hasElapsed() || !download.init(uri, copierOptions)) {
            return null;
        }
        download.start();
        return download;
    }

    /**
     * Makes a draft the newest snapshot. The last one stays until {@link #deleteFormer}. <b>Blocks.</b>
     *
     * @throws CorruptDataException if the draft is damaged
     * @throws IOException if it is not newer than the last one, or the disk fails
     */
    void store(SnapshotDraft draft) throws IOException {
        steps.before(SnapshotStep.CHECK);
        VerifiedSnapshot checked = VerifiedSnapshot.check(draft.directory());
        if (checked.index() <= getLastSnapshotIndex()) {
            throw new IOException("the snapshot of entry " + checked.index() + " is not newer than the last one");
        }
        steps.before(SnapshotStep.RENAME);
        draft.rename();
        keep(checked.meta());
        notifyStep(SnapshotStep.REPORT);
    }

    private void keep(SnapshotMeta meta) {
        // JRaft deletes a former snapshot when its last reader is closed.
        SnapshotReader reader = super.open();
        Path named = directory.resolve(Snapshot.JRAFT_SNAPSHOT_PREFIX + meta.getLastIncludedIndex());
        replaceNewest(new RefCountedSnapshot(named, meta, () -> {
            notifyStep(SnapshotStep.DELETE);
            Utils.closeQuietly(reader);
        }));
    }

    private synchronized void replaceNewest(RefCountedSnapshot next) {
        RefCountedSnapshot last = newest;
        if (last != null) {
            former.add(last);
        }
        newest = next;
    }

    /**
     * Deletes the snapshots before the newest one, so that the next one has their space. One that is being read stays until
     * its reader is closed. <b>Blocks.</b>
     */
    void deleteFormer() {
        List<RefCountedSnapshot> ended;
        synchronized (this) {
            ended = List.copyOf(former);
            former.clear();
        }
        ended.forEach(snapshot -> snapshot.release(Runnable::run));
    }

    /** Notifies the listener of a step that cannot fail. */
    void notifyStep(SnapshotStep step) {
        try {
            steps.before(step);
        } catch (IOException ignored) {
            log.debug("{} takes no notice of a failure", step, ignored);
        }
    }

    /** Writes the files of a snapshot anew, with the state that it should have. <b>Blocks.</b> */
    void repair(RefCountedSnapshot damaged, WriteAheadLog.SnapshotContent state) throws IOException {
        SnapshotDraft draft = new SnapshotDraft(directory.resolve(REPAIR), this, steps);
        try {
            draft.write(damaged.meta(), state);
            Path target = damaged.directory();
            PrivateFiles.createDirectories(target);
            for (String name :
                    List.of(RaftStateMachine.STATE_FILE, VerifiedSnapshot.LABEL, Snapshot.JRAFT_SNAPSHOT_META_FILE)) {
                steps.before(SnapshotStep.REPLACE);
                PrivateFiles.rename(draft.directory().resolve(name), target.resolve(name));
            }
            Utils.fsync(target.toFile());
            Utils.fsync(directory.toFile());
        } finally {
            draft.discard();
        }
        damaged.check();
        damaged.markRepaired();
    }
}
