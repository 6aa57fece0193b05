package io.claviger.server.history;

import io.claviger.server.net.FaultLogger;
import io.claviger.server.net.LogSanitizer;
import io.claviger.wire.HistoryEvent;
import io.claviger.wire.HistoryEvent.Kind;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;
import org.slf4j.spi.LoggingEventBuilder;

/**
 * Writes the new events of a history to the log and to a file, once a second on a thread of its own. So neither a slow
 * disk nor a slow reader of the log delays the engine. In a cluster, it also sends them to the other nodes, and keeps theirs.
 */
public final class HistoryFlushTask implements AutoCloseable {
    private static final int CLOSE_SECONDS = 3;

    /** How long a node that stops waits for the others to take its last events. */
    private static final long SEND_TIMEOUT_MILLIS = 500;

    private static final Logger log = LoggerFactory.getLogger("io.claviger.history");

    private final LockEventHistory history;
    private final Optional<HistoryFile> file;
    private final Optional<HistoryFile> peerFile;
    private final HistoryReplicator replicator;
    private final ScheduledExecutorService thread =
            Executors.newSingleThreadScheduledExecutor(new DefaultThreadFactory("claviger-history", true));
    private long written;

    private HistoryFlushTask(LockEventHistory history, Optional<Path> directory, HistoryReplicator.ClusterPeers nodes) {
        this.history = history;
        this.file = directory.map(existing -> new HistoryFile(existing, history));
        this.peerFile = directory.map(existing -> HistoryFile.forPeerEvents(existing, history));
        this.replicator = new HistoryReplicator(
                history, nodes, events -> thread.execute(() -> peerFile.ifPresent(kept -> kept.append(events))));
        this.written = history.begin();
    }

    /**
     * Starts to write the events of a history. In a cluster, <b>blocks</b> until the earlier events are read, because this node
     * may soon lead.
     *
     * @param directory the directory of the files, which exists; empty = no files
     */
    public static HistoryFlushTask start(
            LockEventHistory history, Optional<Path> directory, HistoryReplicator.ClusterPeers nodes) {
        HistoryFlushTask task = new HistoryFlushTask(history, directory, nodes);
        CompletableFuture<Void> read = CompletableFuture.runAsync(task::read, task.thread);
        task.thread.scheduleAtFixedRate(FaultLogger.around(task::tick), 1, 1, TimeUnit.SECONDS);
        if (!nodes.others().isEmpty()) {
            read.join();
        }
        history.setReplicator(task.replicator);
        var unused = task.replicator.send();
        return task;
    }

    private void read() {
        file.ifPresent(HistoryFile::read);
        peerFile.ifPresent(HistoryFile::read);
    }

    /** Sends the newest events to the other nodes, before this one stops. <b>Blocks</b> for half a second at most. */
    public void sendLastEvents() {
        replicator
                .send()
                .completeOnTimeout(null, SEND_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS)
                .join();
    }

    private void tick() {
        try {
            history.metrics().rates().tick(System.currentTimeMillis());
            var unused = replicator.send();
            write();
        } catch (RuntimeException broken) {
            // Otherwise the executor would end the task silently.
            log.error("The history cannot be written", broken);
        }
    }

    private void write() {
        List<HistoryEvent> fresh = history.after(written);
        if (fresh.isEmpty()) {
            return;
        }
        written = fresh.get(fresh.size() - 1).number();
        fresh.forEach(HistoryFlushTask::log);
        file.ifPresent(kept -> kept.append(fresh));
    }

    private static void log(HistoryEvent event) {
        if (event.kind() == Kind.REFUSED) {
            // The port has logged it already, and limits how often it does.
            return;
        }
        LoggingEventBuilder line = log.atLevel(level(event.kind()));
        if (!event.lock().isEmpty()) {
            line = line.addKeyValue("lock", event.lock());
        }
        if (!event.client().isEmpty()) {
            line = line.addKeyValue("client", event.client());
        }
        if (event.heldMillis() != HistoryEvent.NONE) {
            line = line.addKeyValue("held_seconds", event.heldMillis() / 1_000);
        }
        if (event.exitStatus() != HistoryEvent.NONE) {
            line = line.addKeyValue("exit_status", event.exitStatus());
        }
        line.log(text(event));
    }

    private static Level level(Kind kind) {
        return switch (kind) {
            case LOST, UNLOCKED, REFUSED, DISCONNECTED -> Level.WARN;
            case FINISHED, STARTED, ELECTED -> Level.INFO;
            case RELEASED -> Level.DEBUG;
        };
    }

    /** Describes an event in one line. */
    static String text(HistoryEvent event) {
        StringBuilder text = new StringBuilder(event.title());
        if (!event.lock().isEmpty()) {
            text.append(" '").append(LogSanitizer.of(event.lock())).append('\'');
        }
        if (!event.client().isEmpty()) {
            text.append(": ").append(LogSanitizer.of(event.client()));
        }
        if (event.heldMillis() != HistoryEvent.NONE) {
            text.append(", held for ")
                    .append(Duration.ofMillis(event.heldMillis()).toSeconds())
                    .append(" s");
        }
        if (event.exitStatus() != HistoryEvent.NONE) {
            text.append(", exit status ").append(event.exitStatus());
        }
        return event.detail().isEmpty()
                ? text.toString()
                : text.append(", ").append(LogSanitizer.of(event.detail())).toString();
    }

    /**
     * Writes the last events and stops. <b>Blocks</b> for 3 s at most. Closing twice is harmless.
     */
    @Override
    public void close() {
        if (thread.isShutdown()) {
            return;
        }
        thread.execute(this::write);
        thread.shutdown();
        try {
            if (!thread.awaitTermination(CLOSE_SECONDS, TimeUnit.SECONDS)) {
                log.warn("The last events of the history were not written");
            }
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
    }
}
