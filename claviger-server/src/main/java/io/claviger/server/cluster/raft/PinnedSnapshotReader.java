package io.claviger.server.cluster.raft;

import com.alipay.sofa.jraft.entity.RaftOutter.SnapshotMeta;
import com.alipay.sofa.jraft.error.RetryAgainException;
import com.alipay.sofa.jraft.storage.FileService;
import com.alipay.sofa.jraft.storage.snapshot.SnapshotReader;
import com.alipay.sofa.jraft.storage.snapshot.local.SnapshotFileReader;
import com.alipay.sofa.jraft.util.ByteBufferCollector;
import com.alipay.sofa.jraft.util.Endpoint;
import com.google.protobuf.Message;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Reads a snapshot, which is not deleted until this reader is closed. The files are checked before they are loaded or
 * sent.
 *
 * <p>Opening it reads no file. JRaft's own reader does, and a leader stops if that fails.
 */
final class PinnedSnapshotReader extends SnapshotReader {
    /**
     * The chunk of a file that one call copies: 512 KiB. It must arrive before {@link PeerRpcConnection} times out.
     */
    static final int CHUNK_BYTES = 512 << 10;

    /** If the check takes longer, the follower is made to retry. */
    private static final long CHECK_TIMEOUT_MILLIS = 1_000;

    private final RefCountedSnapshot snapshot;
    private final @Nullable Endpoint address;
    private final Executor background;
    private final SnapshotStep.Listener steps;
    private long readerId;
    private boolean closed;

    /**
     * Takes over one reference to a snapshot.
     *
     * @param address the address of this node for followers
     */
    PinnedSnapshotReader(
            RefCountedSnapshot snapshot, @Nullable Endpoint address, Executor background, SnapshotStep.Listener steps) {
        this.snapshot = snapshot;
        this.address = address;
        this.background = background;
        this.steps = steps;
    }

    RefCountedSnapshot snapshot() {
        return snapshot;
    }

    @Override
    public SnapshotMeta load() {
        return snapshot.meta();
    }

    @Override
    public String getPath() {
        return snapshot.directory().toString();
    }

    @Override
    public Set<String> listFiles() {
        return readFiles().description().listFiles();
    }

    @Override
    public Message getFileMeta(String name) {
        return readFiles().description().getFileMeta(name);
    }

    private VerifiedSnapshot readFiles() {
        try {
            return snapshot.check();
        } catch (IOException unreadable) {
            throw new UncheckedIOException(unreadable);
        }
    }

    @Override
    public synchronized String generateURIForCopy() {
        if (readerId == 0) {
            readerId = FileService.getInstance().addReader(new SnapshotChunkReader());
        }
        return REMOTE_SNAPSHOT_URI_SCHEME + address + "/" + readerId;
    }

    /** Serves the chunks that one follower requests. The follower begins with the description. */
    private final class SnapshotChunkReader extends SnapshotFileReader {
        private @Nullable CompletableFuture<VerifiedSnapshot> check;

        SnapshotChunkReader() {
            super(PinnedSnapshotReader.this.getPath(), null);
        }

        /** Only for JRaft's messages, which the follower uses as a format. So they must not contain a path. */
        @Override
        public String getPath() {
            return JRAFT_SNAPSHOT_PREFIX + snapshot.index();
        }

        @Override
        public synchronized int readFile(ByteBufferCollector chunk, String name, long offset, long requested)
                throws IOException, RetryAgainException {
            int bytes = (int) Math.min(requested, CHUNK_BYTES);
            if (name.equals(JRAFT_SNAPSHOT_META_FILE)) {
                setMetaTable(checked().description());
            } else {
                // JRaft would grow its buffer by 1 KiB at a time, and copy it each time.
                chunk.setBuffer(ByteBuffer.allocate(bytes));
            }
            if (offset > 0) {
                steps.before(SnapshotStep.SEND);
            }
            return super.readFile(chunk, name, offset, bytes);
        }

        private VerifiedSnapshot checked() throws IOException, RetryAgainException {
            CompletableFuture<VerifiedSnapshot> running = check;
            if (running == null) {
                steps.before(SnapshotStep.OFFER);
                running = CompletableFuture.supplyAsync(PinnedSnapshotReader.this::readFiles, background);
            }
            check = null;
            VerifiedSnapshot found;
            try {
                found = running.copy()
                        .completeOnTimeout(null, CHECK_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS)
                        .join();
            } catch (CompletionException unusable) {
                throw new IOException(unusable.getMessage());
            }
            if (found == null) {
                check = running;
                throw new RetryAgainException("the snapshot is being checked");
            }
            return found;
        }
    }

    @Override
    public boolean init(@Nullable Void unused) {
        return true;
    }

    @Override
    public void shutdown() {
        close();
    }

    /** Closing twice is harmless. */
    @Override
    public synchronized void close() {
        if (!closed) {
            closed = true;
            FileService.getInstance().removeReader(readerId);
            snapshot.release(background);
        }
    }
}
