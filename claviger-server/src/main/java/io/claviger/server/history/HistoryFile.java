package io.claviger.server.history;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.claviger.server.log.PrivateFiles;
import io.claviger.wire.HistoryEvent;
import java.io.BufferedReader;
import java.io.BufferedWriter;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a history over restarts, as one JSON object in each line. The file is written without fsync, so a crash
 * of the machine may lose the last events. Used by one thread.
 */
final class HistoryFile {
    /** How much the file may grow before it is written anew with the events that are still in memory: 4 MiB. */
    static final long MAX_GROWTH_BYTES = 4L << 20;

    private static final Logger log = LoggerFactory.getLogger(HistoryFile.class);

    private final Path file;
    private final Consumer<HistoryEvent> restore;
    private final Supplier<List<HistoryEvent>> kept;
    private long maxBytes = MAX_GROWTH_BYTES;
    private boolean failed;

    /** Creates the file of a server's own events. */
    HistoryFile(Path directory, LockEventHistory history) {
        this(directory.resolve("history.jsonl"), history::restore, () -> history.after(0));
    }

    private HistoryFile(Path file, Consumer<HistoryEvent> restore, Supplier<List<HistoryEvent>> kept) {
        this.file = file;
        this.restore = restore;
        this.kept = kept;
    }

    /** Returns the file of the events that a node has received from the other nodes. */
    static HistoryFile forPeerEvents(Path directory, LockEventHistory history) {
        return new HistoryFile(
                directory.resolve("history-of-others.jsonl"), history::addPeerEvent, history::peerEvents);
    }

    /** Reads the events of earlier runs into the history. Warns of lines that it cannot read, and skips them. */
    void read() {
        if (!Files.exists(file)) {
            return;
        }
        // This reader replaces damaged characters. Other readers stop there, and would lose the rest.
        try (BufferedReader lines = new BufferedReader(new InputStreamReader(Files.newInputStream(file), UTF_8))) {
            HistoryJsonCodec.read(lines.lines(), restore).ifPresent(this::warnAboutSkipped);
        } catch (IOException | UncheckedIOException unreadable) {
            warn(unreadable);
        }
    }

    private void warnAboutSkipped(String lines) {
        log.warn(
                "Cannot read {} ({}), so the history lacks these events. A crash or a newer version may have written"
                        + " them. Locks and records are not affected. To keep the lines, copy the file now: they are"
                        + " dropped when it is compacted.",
                file,
                lines);
    }

    /** Ends a line that a crash or a full disk has cut off. Otherwise the next event would become a part of it. */
    private void endLastLine() throws IOException {
        try (RandomAccessFile open = new RandomAccessFile(file.toFile(), "rw")) {
            if (open.length() > 0) {
                open.seek(open.length() - 1);
                if (open.read() != '\n') {
                    open.write('\n');
                }
            }
        }
    }

    /** Appends events. If the file cannot be written, logs that once, and the events stay in memory only. */
    void append(List<HistoryEvent> events) {
        try {
            PrivateFiles.createIfMissing(file);
            endLastLine();
            write(file, events, StandardOpenOption.APPEND);
            if (Files.size(file) > maxBytes) {
                Path next = file.resolveSibling(file.getFileName() + ".new");
                PrivateFiles.createIfMissing(next);
                write(next, kept.get(), StandardOpenOption.TRUNCATE_EXISTING);
                PrivateFiles.rename(next, file);
                maxBytes = Files.size(file) + MAX_GROWTH_BYTES;
            }
            failed = false;
        } catch (IOException unwritable) {
            warn(unwritable);
        }
    }

    private void write(Path to, List<HistoryEvent> events, StandardOpenOption where) throws IOException {
        try (BufferedWriter out = Files.newBufferedWriter(to, UTF_8, StandardOpenOption.WRITE, where)) {
            for (HistoryEvent event : events) {
                out.write(HistoryJsonCodec.write(event));
            }
        }
    }

    private void warn(Exception problem) {
        if (!failed) {
            failed = true;
            log.warn("The history is kept in memory only, because {} cannot be used: {}", file, problem.toString());
        }
    }
}
