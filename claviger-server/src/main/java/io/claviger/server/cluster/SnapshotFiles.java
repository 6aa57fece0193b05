package io.claviger.server.cluster;

import com.alipay.sofa.jraft.entity.LocalFileMetaOutter.LocalFileMeta;
import com.alipay.sofa.jraft.entity.RaftOutter.SnapshotMeta;
import com.alipay.sofa.jraft.error.RaftError;
import com.alipay.sofa.jraft.option.RaftOptions;
import com.alipay.sofa.jraft.option.SnapshotCopierOptions;
import com.alipay.sofa.jraft.storage.snapshot.Snapshot;
import com.alipay.sofa.jraft.storage.snapshot.SnapshotCopier;
import com.alipay.sofa.jraft.storage.snapshot.SnapshotReader;
import com.alipay.sofa.jraft.storage.snapshot.SnapshotWriter;
import com.alipay.sofa.jraft.storage.snapshot.local.LocalSnapshotStorage;
import com.alipay.sofa.jraft.storage.snapshot.local.LocalSnapshotWriter;
import com.alipay.sofa.jraft.util.Utils;
import com.google.protobuf.Message;
import io.claviger.server.security.RareMessage;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.zip.CRC32C;
import java.util.zip.CheckedInputStream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * JRaft's directory of snapshots, with the checks that JRaft lacks.
 *
 * <p>JRaft ignores a failure when it closes a file that it has received, and would replace the last snapshot by an
 * incomplete one. It ends the node after other failures of the disk. Here, a file must be durable and have the checksum of
 * its sender. Otherwise the last snapshot stays, and the leader tries again later.
 */
final class SnapshotFiles extends LocalSnapshotStorage {
    /** After a failure, the leader's snapshots are refused for this long: 5 s. */
    private static final long RETRY_NANOS = 5_000_000_000L;

    private static final Logger log = LoggerFactory.getLogger(SnapshotFiles.class);

    private final RaftOptions options;
    private final RareMessage failure = new RareMessage();
    private final AtomicReference<@Nullable SnapshotReader> received = new AtomicReference<>();
    private volatile long nextNanos = System.nanoTime();

    private SnapshotFiles(Path directory, RaftOptions options) {
        super(directory.toString(), null, options);
        this.options = options;
    }

    /** Creates the directory if it is missing, and deletes all snapshots except the newest one. */
    static SnapshotFiles open(Path directory) throws IOException {
        SnapshotFiles files = new SnapshotFiles(directory, new RaftOptions());
        if (!files.prepare()) {
            throw new IOException(directory + " cannot be written");
        }
        Utils.fsync(directory.resolve("..").toFile());
        return files;
    }

    private boolean prepare() {
        return super.init(null);
    }

    /** Does nothing: {@link #open(Path)} has done it. */
    @Override
    public boolean init(@Nullable Void unused) {
        return true;
    }

    /** Returns the description of the newest snapshot. */
    Optional<SnapshotMeta> newest() throws IOException {
        try (SnapshotReader reader = open()) {
            return Optional.ofNullable(reader).map(SnapshotReader::load);
        }
    }

    /** Returns the state in a snapshot. It is outside the heap. */
    static ByteBuffer read(Snapshot snapshot) throws IOException {
        return map(Path.of(snapshot.getPath(), NodeMachine.FILE));
    }

    private static ByteBuffer map(Path file) throws IOException {
        try (FileChannel channel = FileChannel.open(file)) {
            return channel.map(FileChannel.MapMode.READ_ONLY, 0, channel.size());
        }
    }

    @Override
    public @Nullable SnapshotWriter create(boolean fromEmpty) {
        // JRaft never closes a snapshot that it has received, and its files would stay.
        Utils.closeQuietly(received.getAndSet(null));
        SnapshotWriter plain = super.create(fromEmpty);
        return plain == null ? null : new Writer(plain.getPath());
    }

    /** Makes each file durable before it becomes a part of the snapshot. */
    private final class Writer extends LocalSnapshotWriter {
        Writer(String path) {
            super(path, SnapshotFiles.this, options);
        }

        @Override
        public boolean addFile(String name, @Nullable Message sent) {
            Path file = Path.of(getPath(), name);
            try {
                Utils.fsync(file.toFile());
                String checksum = checksum(file);
                if (sent instanceof LocalFileMeta meta
                        && meta.hasChecksum()
                        && !meta.getChecksum().equals(checksum)) {
                    throw new IOException("the checksum is wrong");
                }
                return super.addFile(
                        name, LocalFileMeta.newBuilder().setChecksum(checksum).build());
            } catch (IOException failed) {
                log.warn("{} cannot be stored: {}", file, failed.getMessage());
                return false;
            }
        }
    }

    private static String checksum(Path file) throws IOException {
        try (CheckedInputStream in = new CheckedInputStream(Files.newInputStream(file), new CRC32C())) {
            in.transferTo(OutputStream.nullOutputStream());
            return Long.toHexString(in.getChecksum().getValue());
        }
    }

    @Override
    public @Nullable SnapshotCopier startToCopyFrom(String uri, SnapshotCopierOptions copying) {
        if (System.nanoTime() - nextNanos < 0) {
            return null;
        }
        long before = getLastSnapshotIndex();
        SnapshotCopier copier = super.startToCopyFrom(uri, copying);
        return copier == null ? null : new Download(copier, before);
    }

    /** Reports each failure of a copier as one after which the node continues. */
    private final class Download extends SnapshotCopier {
        private final SnapshotCopier copier;
        private final long indexBefore;

        Download(SnapshotCopier copier, long indexBefore) {
            this.copier = copier;
            this.indexBefore = indexBefore;
        }

        @Override
        public void join() throws InterruptedException {
            copier.join();
            received.set(copier.getReader());
            // If the copier cannot complete the snapshot, it reports success, and returns the previous one.
            if (copier.isOk() && getLastSnapshotIndex() > indexBefore) {
                return;
            }
            setError(RaftError.EAGAIN, "the snapshot was not stored");
            if (copier.getRaftError() != RaftError.ECANCELED) {
                nextNanos = System.nanoTime() + RETRY_NANOS;
                if (failure.isDue()) {
                    log.warn("This node cannot store the snapshot of the leader ({}). Check its disk.", copier);
                }
            }
        }

        @Override
        public @Nullable SnapshotReader getReader() {
            return isOk() ? copier.getReader() : null;
        }

        @Override
        public void start() {}

        @Override
        public void cancel() {
            copier.cancel();
        }

        @Override
        public void close() throws IOException {
            copier.close();
        }
    }
}
