package io.claviger.server.cluster.raft;

import com.alipay.sofa.jraft.entity.LocalFileMetaOutter.LocalFileMeta;
import com.alipay.sofa.jraft.entity.RaftOutter.SnapshotMeta;
import com.alipay.sofa.jraft.option.RaftOptions;
import com.alipay.sofa.jraft.storage.snapshot.local.LocalSnapshotStorage;
import com.alipay.sofa.jraft.storage.snapshot.local.LocalSnapshotWriter;
import com.alipay.sofa.jraft.util.Utils;
import com.google.protobuf.Message;
import io.claviger.server.log.PrivateFiles;
import io.claviger.server.log.WriteAheadLog;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The directory of a snapshot that is being written or received.
 *
 * <p>JRaft would store it by closing it, and then either stop the node after a failure, or ignore the failure. So
 * closing does nothing here, and {@link RaftSnapshotStorage#store} stores it instead.
 */
final class SnapshotDraft extends LocalSnapshotWriter {
    private static final Logger log = LoggerFactory.getLogger(SnapshotDraft.class);

    private final Path directory;
    private final SnapshotStep.Listener steps;
    private volatile boolean isComplete;
    private volatile @Nullable IOException failure;

    /** Touches no file. */
    SnapshotDraft(Path directory, LocalSnapshotStorage storage, SnapshotStep.Listener steps) {
        super(directory.toString(), storage, new RaftOptions());
        this.directory = directory;
        this.steps = steps;
    }

    Path directory() {
        return directory;
    }

    /** Writes all files, and makes them durable. May be retried after a failure. */
    void write(SnapshotMeta meta, WriteAheadLog.SnapshotContent state) throws IOException {
        writeState(state);
        complete(meta);
    }

    /** Begins anew with the state, and does not wait until it is durable. */
    void writeState(WriteAheadLog.SnapshotContent state) throws IOException {
        begin();
        steps.before(SnapshotStep.WRITE);
        try (OutputStream out =
                new BufferedOutputStream(Files.newOutputStream(directory.resolve(RaftStateMachine.STATE_FILE)))) {
            state.writeTo(out);
        }
    }

    /** Adds the other files to the state, and makes all durable. May be retried after a failure. */
    void complete(SnapshotMeta meta) throws IOException {
        add(RaftStateMachine.STATE_FILE, null);
        steps.before(SnapshotStep.DESCRIBE);
        Files.write(directory.resolve(VerifiedSnapshot.LABEL), VerifiedSnapshot.label(directory, meta));
        add(VerifiedSnapshot.LABEL, null);
        saveMeta(meta);
        if (!sync()) {
            throw new IOException(directory + " cannot be written");
        }
    }

    private void begin() throws IOException {
        List.copyOf(listFiles()).forEach(this::removeFile);
        delete(directory);
        PrivateFiles.createDirectories(directory);
    }

    private void add(String name, @Nullable Message sent) throws IOException {
        Path file = directory.resolve(name);
        PrivateFiles.restrict(file);
        // JRaft's copier syncs the file too, but ignores a failure.
        Utils.fsync(file.toFile());
        String checksum = sent instanceof LocalFileMeta meta && meta.hasChecksum()
                ? meta.getChecksum()
                : VerifiedSnapshot.checksum(file);
        super.addFile(name, LocalFileMeta.newBuilder().setChecksum(checksum).build());
    }

    // ------------------------------------------------------------------------------------------ for JRaft's copier

    /** Creates the empty directory. Returns false after a failure. */
    boolean prepare() {
        try {
            steps.before(SnapshotStep.PREPARE);
            begin();
            return true;
        } catch (IOException failed) {
            failure = failed;
            return false;
        }
    }

    @Override
    public boolean addFile(String name, @Nullable Message sent) {
        try {
            steps.before(SnapshotStep.RECEIVE);
            add(name, sent);
            return true;
        } catch (IOException failed) {
            failure = failed;
            return false;
        }
    }

    @Override
    public boolean sync() throws IOException {
        try {
            boolean isWritten = super.sync();
            PrivateFiles.restrict(directory.resolve(JRAFT_SNAPSHOT_META_FILE));
            return isWritten;
        } catch (IOException failed) {
            failure = failed;
            throw failed;
        }
    }

    @Override
    public void close(boolean keepDataOnError) {
        isComplete = isOk();
    }

    /** Returns whether the copier has received all files. */
    boolean isComplete() {
        return isComplete;
    }

    /** Returns the I/O error if a call of the copier failed. */
    @Nullable
    IOException failure() {
        return failure;
    }

    // ------------------------------------------------------------------------------------------ the end

    /** Lets JRaft give the directory its final name, and make it the newest snapshot. */
    void rename() throws IOException {
        super.close(false);
    }

    /** JRaft describes a snapshot once more after it has been stored. */
    @Override
    public boolean saveMeta(SnapshotMeta meta) {
        return getSnapshotIndex() == meta.getLastIncludedIndex() || super.saveMeta(meta);
    }

    /** Frees the space of the files that were not stored. */
    void discard() {
        try {
            delete(directory);
        } catch (IOException undeletable) {
            log.debug("{} stays until the next snapshot", directory, undeletable);
        }
    }

    /** Deletes the directory of a snapshot, if it exists. */
    static void delete(Path snapshot) throws IOException {
        if (Files.isDirectory(snapshot)) {
            try (Stream<Path> files = Files.list(snapshot)) {
                for (Path file : files.toList()) {
                    Files.delete(file);
                }
            }
        }
        Files.deleteIfExists(snapshot);
    }
}
