package io.claviger.cli.run;

import io.claviger.internal.text.Durations;
import java.io.File;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.SeekableByteChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CancellationException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;

/** Reads the end of the text that an attempt adds to a regular file. It never changes the file, and does not keep it open. */
final class LogTail {
    /** A file system can hang, which must not keep the job from starting or ending. */
    private static final Duration TIME_LIMIT = Duration.ofSeconds(3);

    /** This many bytes before the previous end show whether the file was truncated and has grown again. */
    static final int MARK_BYTES = 64;

    /** A file to read. */
    interface Source {
        Path path();

        /** Returns the bytes between two positions, or fewer if the file is shorter. */
        default ByteBuffer read(long from, long to) throws IOException {
            try (SeekableByteChannel channel = Files.newByteChannel(path())) {
                return ByteBuffer.wrap(
                        Channels.newInputStream(channel.position(from)).readNBytes((int) (to - from)));
            }
        }

        /** Returns the position after which only other programs have written, if that is known. */
        default long endOfOwnWrites() throws IOException {
            return Long.MAX_VALUE;
        }
    }

    /** @param isCut whether the attempt has added more before this text */
    record Text(String text, boolean isCut) {}

    private record PreviousEnd(BasicFileAttributes attributes, ByteBuffer mark) {}

    private final Source file;
    private final Future<Optional<PreviousEnd>> previous;

    /** Notes the end of the file. <b>Blocks</b> for 3 s at most. */
    LogTail(Source file) throws InterruptedException {
        this.file = file;
        this.previous = callWithLimit(this::findEnd);
    }

    /** Returns the end of the new text. <b>Blocks</b> for 3 s at most. */
    Text read(int maxBytes) throws IOException, InterruptedException {
        try {
            Optional<PreviousEnd> end = previous.get();
            return callWithLimit(() -> readAfter(end, maxBytes)).get();
        } catch (CancellationException late) {
            throw new IOException("reading it took more than " + Durations.format(TIME_LIMIT), late);
        } catch (ExecutionException failed) {
            throw failed.getCause() instanceof IOException cause ? cause : new IOException(failed.getCause());
        }
    }

    /** Returns whether the file system of the file has no room. <b>Blocks</b> for 3 s at most. */
    boolean isOnFullDisk() throws InterruptedException {
        File own = file.path().toFile();
        Future<Boolean> isFull = callWithLimit(() -> own.getTotalSpace() > 0 && own.getUsableSpace() == 0);
        return isFull.state() == Future.State.SUCCESS && isFull.resultNow();
    }

    private Optional<PreviousEnd> findEnd() throws IOException {
        try {
            BasicFileAttributes attributes = attributes();
            return Optional.of(new PreviousEnd(attributes, markBefore(attributes.size())));
        } catch (NoSuchFileException createdByTheJob) {
            return Optional.empty();
        }
    }

    private Text readAfter(Optional<PreviousEnd> end, int maxBytes) throws IOException {
        BasicFileAttributes now = attributes();
        if (now.size() == 0
                && end.filter(before -> !Objects.equals(before.attributes().fileKey(), now.fileKey()))
                        .isPresent()) {
            throw new IOException("it was replaced during the attempt");
        }
        boolean isContinued = end.isPresent() && isContinued(end.get(), now);
        long firstNew = isContinued ? end.get().attributes().size() : 0;
        long to = isContinued ? Math.max(firstNew, Math.min(now.size(), file.endOfOwnWrites())) : now.size();
        long from = Math.max(firstNew, to - maxBytes);
        // After logrotate's copytruncate, a writer that does not append leaves zeros before its lines.
        String text = StandardCharsets.UTF_8.decode(file.read(from, to)).toString();
        String lines = text.replaceFirst("^\\x00+", "");
        return new Text(lines, from > firstNew && lines.equals(text));
    }

    /** A job with {@code 2>FILE} that fails as it did last time changes only the time of the file. */
    private boolean isContinued(PreviousEnd end, BasicFileAttributes now) throws IOException {
        BasicFileAttributes before = end.attributes();
        return Objects.equals(before.fileKey(), now.fileKey())
                && (now.size() > before.size()
                        || (now.size() == before.size()
                                && now.lastModifiedTime().equals(before.lastModifiedTime())))
                && end.mark().equals(markBefore(before.size()));
    }

    /** Opening a pipe would block, and reading it would take the job's data. */
    private BasicFileAttributes attributes() throws IOException {
        BasicFileAttributes attributes = Files.readAttributes(file.path(), BasicFileAttributes.class);
        if (!attributes.isRegularFile()) {
            throw new IOException("it is not a regular file");
        }
        return attributes;
    }

    private ByteBuffer markBefore(long end) throws IOException {
        return file.read(Math.max(0, end - MARK_BYTES), end);
    }

    /** Returns a future that is done, or cancelled at the limit. An interrupt would close the channel that is being read. */
    private static <T> Future<T> callWithLimit(Callable<T> reading) throws InterruptedException {
        FutureTask<T> task = new FutureTask<>(reading);
        Thread reader = new Thread(task, "log-tail");
        reader.setDaemon(true);
        reader.start();
        reader.join(TIME_LIMIT.toMillis());
        task.cancel(false);
        return task;
    }
}
