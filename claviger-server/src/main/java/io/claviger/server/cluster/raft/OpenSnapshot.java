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
 * A snapshot that is not deleted until it is closed. Its files are checked before they are loaded or sent.
 *
 * <p>Opening it reads no file. JRaft's own reader does, and a leader ends if that fails.
 */
final class OpenSnapshot extends SnapshotReader {
    /**
     * The part of a file that one call copies: 512 KiB. It must arrive before {@link PeerRpcConnection} gives the connection up, and
     * a leader of version 0.1.0 needs time in proportion to its square.
     */
    static final int PART_BYTES = 512 << 10;

    /** If the check takes longer, the follower is told to ask again. */
    private static final long CHECK_MILLIS = 1_000;

    private final KeptSnapshot snapshot;
    private final @Nullable Endpoint address;
    private final Executor background;
    private final SnapshotStep.Listener steps;
    private long sentAs;
    private boolean closed;

    /**
     * Takes over one use of a snapshot.
     *
     * @param address the address of this node for followers
     */
    OpenSnapshot(KeptSnapshot snapshot, @Nullable Endpoint address, Executor background, SnapshotStep.Listener steps) {
        this.snapshot = snapshot;
        this.address = address;
        this.background = background;
        this.steps = steps;
    }

    KeptSnapshot kept() {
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

    private StoredSnapshot readFiles() {
        try {
            return snapshot.check();
        } catch (IOException unreadable) {
            throw new UncheckedIOException(unreadable);
        }
    }

    @Override
    public synchronized String generateURIForCopy() {
        if (sentAs == 0) {
            sentAs = FileService.getInstance().addReader(new Parts());
        }
        return REMOTE_SNAPSHOT_URI_SCHEME + address + "/" + sentAs;
    }

    /** Answers the calls of one follower, which begins with the description. */
    private final class Parts extends SnapshotFileReader {
        private @Nullable CompletableFuture<StoredSnapshot> check;

        Parts() {
            super(OpenSnapshot.this.getPath(), null);
        }

        /** Only for JRaft's messages, which the follower uses as a format. So they must not contain a path. */
        @Override
        public String getPath() {
            return JRAFT_SNAPSHOT_PREFIX + snapshot.index();
        }

        @Override
        public synchronized int readFile(ByteBufferCollector part, String name, long offset, long wanted)
                throws IOException, RetryAgainException {
            int bytes = (int) Math.min(wanted, PART_BYTES);
            if (name.equals(JRAFT_SNAPSHOT_META_FILE)) {
                setMetaTable(checked().description());
            } else {
                // JRaft would grow its buffer by 1 KiB at a time, and copy it each time.
                part.setBuffer(ByteBuffer.allocate(bytes));
            }
            if (offset > 0) {
                steps.before(SnapshotStep.SEND);
            }
            return super.readFile(part, name, offset, bytes);
        }

        private StoredSnapshot checked() throws IOException, RetryAgainException {
            CompletableFuture<StoredSnapshot> running = check;
            if (running == null) {
                steps.before(SnapshotStep.OFFER);
                running = CompletableFuture.supplyAsync(OpenSnapshot.this::readFiles, background);
            }
            check = null;
            StoredSnapshot found;
            try {
                found = running.copy()
                        .completeOnTimeout(null, CHECK_MILLIS, TimeUnit.MILLISECONDS)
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
            FileService.getInstance().removeReader(sentAs);
            snapshot.release(background);
        }
    }
}
