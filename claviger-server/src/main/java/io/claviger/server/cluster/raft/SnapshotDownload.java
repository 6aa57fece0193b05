package io.claviger.server.cluster.raft;

import com.alipay.sofa.jraft.error.RaftError;
import com.alipay.sofa.jraft.option.RaftOptions;
import com.alipay.sofa.jraft.option.SnapshotCopierOptions;
import com.alipay.sofa.jraft.storage.snapshot.SnapshotCopier;
import com.alipay.sofa.jraft.storage.snapshot.SnapshotReader;
import com.alipay.sofa.jraft.storage.snapshot.SnapshotWriter;
import com.alipay.sofa.jraft.storage.snapshot.local.LocalSnapshotCopier;
import com.alipay.sofa.jraft.storage.snapshot.local.LocalSnapshotStorage;
import io.claviger.engine.CorruptDataException;
import io.claviger.server.limits.LogRateLimiter;
import java.io.IOException;
import java.util.Objects;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Receives the leader's snapshot with JRaft's copier, and stores it. It succeeds exactly if the snapshot has become the
 * newest one, so JRaft loads every snapshot that is stored, even after a cancellation. After a failure the node continues,
 * and the leader retries.
 */
final class SnapshotDownload extends SnapshotCopier {

    private static final Logger log = LoggerFactory.getLogger(SnapshotDownload.class);

    private final LocalSnapshotCopier copier = new LocalSnapshotCopier();
    private final RaftSnapshotStorage files;
    private final SnapshotDraft draft;
    private final Executor background;
    private final SnapshotRetryBackoff backoff;
    private final LogRateLimiter failureWarning;
    private boolean hasEnded;
    private volatile @Nullable SnapshotReader stored;

    /**
     * Creates a download that has not begun.
     *
     * @param backoff is notified whether this node could store the snapshot
     */
    SnapshotDownload(
            RaftSnapshotStorage files,
            Executor background,
            SnapshotRetryBackoff backoff,
            LogRateLimiter failureWarning) {
        this.files = files;
        this.draft = files.create();
        this.background = background;
        this.backoff = backoff;
        this.failureWarning = failureWarning;
    }

    /** Returns false if the address of the snapshot is malformed. */
    boolean init(String uri, SnapshotCopierOptions options) {
        copier.setStorage(new LocalSnapshotStorage(draft.getPath(), null, new RaftOptions()) {
            @Override
            public @Nullable SnapshotWriter create(boolean fromEmpty) {
                return draft.prepare() ? draft : null;
            }

            @Override
            public @Nullable SnapshotReader open() {
                return null;
            }
        });
        return copier.init(uri, options);
    }

    @Override
    public void start() {
        copier.start();
    }

    /** Waits for the end. Several threads do that if the leader repeats its request. */
    @Override
    public synchronized void join() throws InterruptedException {
        if (hasEnded) {
            return;
        }
        try {
            copier.join();
            if (draft.isComplete()) {
                files.store(draft);
                stored = files.openForLoading();
                backoff.succeeded();
            } else {
                logFailure();
            }
        } catch (CorruptDataException damaged) {
            warnAndBackOff("The snapshot of the leader has arrived damaged: " + damaged.getMessage()
                    + ". Check the disk of the leader, and the free space on this one");
        } catch (IOException | RuntimeException failed) {
            // If this method threw, JRaft would refuse all entries from now on.
            cannotStore(failed.toString());
        }
        hasEnded = true;
        if (stored == null) {
            draft.discard();
            // Not EIO: after that, JRaft stops the node.
            setError(RaftError.EAGAIN, "the snapshot was not stored");
        }
    }

    private void logFailure() {
        IOException own = draft.failure();
        if (own != null) {
            cannotStore(own.toString());
            return;
        }
        String message = Objects.requireNonNullElse(copier.getErrorMsg(), "a file cannot be created");
        switch (SnapshotDownloadFailure.of(copier)) {
            case LEADER_DISK ->
                warn("The leader cannot read its snapshot, see its log. This node waits for another one");
            case OWN_DISK -> cannotStore(message);
            case INTERRUPTED ->
                warn("The download of the leader's snapshot was interrupted (" + message + "). It begins again");
            case CANCELLED -> {}
        }
    }

    private void cannotStore(String reason) {
        warnAndBackOff("This node cannot store the snapshot of the leader (" + reason
                + "). Check its disk, and free some space");
    }

    private void warnAndBackOff(String message) {
        backoff.failed();
        warn(message);
    }

    private void warn(String message) {
        if (failureWarning.isDue()) {
            log.warn("{}", message);
        }
    }

    @Override
    public @Nullable SnapshotReader getReader() {
        return stored;
    }

    /** Returns at once. JRaft holds the lock of the node, and the copier would wait for the disk. */
    @Override
    public void cancel() {
        background.execute(copier::cancel);
    }

    @Override
    public void close() throws IOException {
        try {
            copier.close();
        } catch (IllegalStateException reportedByJoin) {
            // After any other kind of exception, JRaft would refuse all entries from now on.
            throw new IOException(reportedByJoin);
        }
    }
}
