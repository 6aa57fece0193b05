package io.claviger.server.log;

import java.io.IOException;
import java.nio.channels.SeekableByteChannel;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/** A real disk that a test can make slow, full or hanging. */
public final class FaultyDisk {
    private static final int SEGMENT_BYTES = 256 << 10;
    private static final long RETRY_MILLIS = 50;

    private volatile Duration syncTime = Duration.ZERO;
    private volatile boolean isFull;
    private volatile CompletableFuture<Void> works = CompletableFuture.completedFuture(null);

    public SynchronousWal open(Path directory) throws IOException {
        WalThreads usual = WalThreads.create();
        Executor later = CompletableFuture.delayedExecutor(RETRY_MILLIS, TimeUnit.MILLISECONDS, usual.space());
        WalThreads threads = new WalThreads(usual.writer(), usual.space(), later);
        return new SynchronousWal(new Faults(), directory, SEGMENT_BYTES, threads, new LinkedBlockingQueue<>());
    }

    public void slowDown(Duration eachSync) {
        syncTime = eachSync;
    }

    /** Leaves no space for the reserve. The log notices that at its next segment, or at its next start. */
    public void fill() {
        isFull = true;
    }

    public void hang() {
        works = new CompletableFuture<>();
    }

    public void repair() {
        syncTime = Duration.ZERO;
        isFull = false;
        works.complete(null);
    }

    private final class Faults extends LocalDisk {
        @Override
        public SeekableByteChannel open(Path file, OpenOption... options) throws IOException {
            if (isFull && file.endsWith(DiskSpacePreallocator.RESERVE)) {
                throw new IOException("No space left on device");
            }
            return super.open(file, options);
        }

        @Override
        public void sync(SeekableByteChannel file) throws IOException {
            works.join();
            if (!syncTime.isZero()) {
                new CompletableFuture<Boolean>()
                        .completeOnTimeout(true, syncTime.toMillis(), TimeUnit.MILLISECONDS)
                        .join();
            }
            super.sync(file);
        }
    }
}
