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
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a history over restarts, as one JSON object in each line. Events are appended without fsync, so a crash
 * of the machine may lose the last events. Used by one thread.
 *
 * <p>A compaction writes a copy, which then replaces the file atomically. But if an operator has opened the file to a
 * log collector, it is rewritten in place, because the server could not give its owner, group and ACL to a new file.
 * The copy then protects the events against a crash.
 */
final class HistoryFile {
    /** How much the file may grow before it is written anew with the events that are still in memory: 4 MiB. */
    static final long MAX_GROWTH_BYTES = 4L << 20;

    private static final Logger log = LoggerFactory.getLogger(HistoryFile.class);

    private final Path file;
    private final Path copy;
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
        this.copy = file.resolveSibling(file.getFileName() + ".new");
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
        try {
            if (Files.exists(file)) {
                read(file).ifPresent(this::warnAboutSkipped);
            }
            if (Files.exists(copy)) {
                recoverFromCopy();
            }
        } catch (IOException | UncheckedIOException unusable) {
            warn(unusable);
        }
    }

    /** Returns a description of the skipped lines, if there are any. */
    private Optional<String> read(Path from) throws IOException {
        // This reader replaces damaged characters. Other readers stop there, and would lose the rest.
        try (BufferedReader lines = new BufferedReader(new InputStreamReader(Files.newInputStream(from), UTF_8))) {
            return HistoryJsonCodec.read(lines.lines(), restore);
        }
    }

    /**
     * Recovers from an interrupted compaction. Either the file or its copy is complete, so this merges them. The
     * history ignores an event that it reads twice.
     */
    private void recoverFromCopy() throws IOException {
        // If a line of the copy is cut off, the file is the complete one.
        var unused = read(copy);
        appendLines(kept.get());
        sync(file);
        Files.delete(copy);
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
            appendLines(events);
            if (Files.size(file) > maxBytes) {
                compact();
            }
            failed = false;
        } catch (IOException unwritable) {
            warn(unwritable);
        }
    }

    private void appendLines(List<HistoryEvent> events) throws IOException {
        PrivateFiles.createIfMissing(file);
        endLastLine();
        write(file, events, StandardOpenOption.APPEND);
    }

    private void compact() throws IOException {
        List<HistoryEvent> events = kept.get();
        PrivateFiles.createIfMissing(copy);
        write(copy, events, StandardOpenOption.TRUNCATE_EXISTING);
        sync(copy);
        if (PrivateFiles.isPrivate(file)) {
            PrivateFiles.rename(copy, file);
        } else {
            sync(copy.resolveSibling("."));
            write(file, events, StandardOpenOption.TRUNCATE_EXISTING);
            sync(file);
            Files.delete(copy);
        }
        maxBytes = Files.size(file) + MAX_GROWTH_BYTES;
    }

    private static void sync(Path fileOrDirectory) throws IOException {
        try (FileChannel opened = FileChannel.open(fileOrDirectory, StandardOpenOption.READ)) {
            opened.force(true);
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
