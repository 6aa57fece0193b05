package io.claviger.server.log;

import io.claviger.server.net.FaultLogger;
import java.io.IOException;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the log short. Stores a snapshot when the closed part of the log is long, or as soon as possible when the disk
 * is full. The server continues meanwhile, because the snapshot is made from a copy of the state, which is rebuilt from
 * the files. The task ends when the log is closed.
 */
public final class SnapshotTask implements Runnable {
    private static final long CHECK_INTERVAL_MILLIS = 1_000;
    private static final long RETRY_NANOS = 60_000_000_000L;
    private static final Logger log = LoggerFactory.getLogger(SnapshotTask.class);

    private final WriteAheadLog wal;
    private final long logBytes;
    private final Supplier<WriteAheadLog.SnapshotSource> empty;
    private final ScheduledExecutorService thread = Executors.newSingleThreadScheduledExecutor(task -> {
        Thread created = new Thread(task, "claviger-snapshot");
        created.setDaemon(true);
        return created;
    });
    private long nextNanos = System.nanoTime();

    private SnapshotTask(WriteAheadLog wal, long logBytes, Supplier<WriteAheadLog.SnapshotSource> empty) {
        this.wal = wal;
        this.logBytes = logBytes;
        this.empty = empty;
    }

    /**
     * Starts the task.
     *
     * @param logBytes the length that the closed part of the log must reach before a snapshot replaces it
     * @param empty creates an empty state
     * @return the thread of the task. Other copies of the state must be made there too, because the memory has room for
     *     one at a time
     */
    public static ScheduledExecutorService start(
            WriteAheadLog wal, long logBytes, Supplier<WriteAheadLog.SnapshotSource> empty) {
        SnapshotTask task = new SnapshotTask(wal, logBytes, empty);
        var unused = task.thread.scheduleWithFixedDelay(
                FaultLogger.around(task), CHECK_INTERVAL_MILLIS, CHECK_INTERVAL_MILLIS, TimeUnit.MILLISECONDS);
        return task.thread;
    }

    @Override
    public void run() {
        if (!wal.acceptsEntries()) {
            thread.shutdown();
            return;
        }
        try {
            boolean isLong = wal.closedBytes() > (wal.isDiskFull() ? 0 : logBytes);
            if (isLong && System.nanoTime() - nextNanos >= 0) {
                store();
            }
        } catch (IOException | RuntimeException | Error failed) {
            nextNanos = System.nanoTime() + RETRY_NANOS;
            if (wal.acceptsEntries()) {
                log.warn("Cannot store a snapshot. The log grows until the next attempt, in 60 s", failed);
            }
        }
    }

    private void store() throws IOException {
        long begin = System.nanoTime();
        WriteAheadLog.SnapshotSource copy = empty.get();
        long index = wal.replayClosed(0, copy);
        if (copy.isEmpty()) {
            return;
        }
        wal.storeSnapshot(index, copy::writeTo);
        log.info(
                "Stored a snapshot of the first {} entries of the log in {} ms",
                index,
                TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - begin));
    }
}
