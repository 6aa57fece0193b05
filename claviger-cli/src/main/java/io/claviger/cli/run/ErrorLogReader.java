package io.claviger.cli.run;

import io.claviger.cli.output.TerminalText;
import io.claviger.internal.Durations;
import io.claviger.internal.FailureReason;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.SeekableByteChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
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
import java.util.function.Consumer;

/**
 * Reads the lines that an attempt has added to the file of {@code --error-log} (SPEC O36). It never changes the file, and
 * does not keep it open.
 */
final class ErrorLogReader {
    /** A file system can hang, which must not keep the job from starting or ending. */
    private static final Duration TIME_LIMIT = Duration.ofSeconds(3);

    /** This many bytes before the previous end show whether the file was truncated and has grown again. */
    private static final int MARK_BYTES = 64;

    private static final int MAX_BYTES = FailureReason.MAX_INPUT - 2 * MARK_BYTES;

    private record PreviousEnd(BasicFileAttributes attributes, ByteBuffer mark) {}

    private final Path file;
    private final Future<Optional<PreviousEnd>> previous;

    /** Notes the end of the file. <b>Blocks</b> for 3 s at most. */
    ErrorLogReader(Path file) throws InterruptedException {
        this.file = file;
        this.previous = callWithLimit(this::findEnd);
    }

    /**
     * Returns the last new lines as a reason, which is empty if there are none. <b>Blocks</b> for 3 s at most.
     *
     * @param reporter prints a warning if the file is unusable
     */
    String newLines(Consumer<String> reporter) throws InterruptedException {
        String problem;
        try {
            Optional<PreviousEnd> end = previous.get();
            return callWithLimit(() -> readAfter(end)).get();
        } catch (CancellationException late) {
            problem = "reading it took more than " + Durations.format(TIME_LIMIT);
        } catch (ExecutionException failed) {
            problem = describe(Objects.requireNonNullElse(failed.getCause(), failed));
        }
        reporter.accept(TerminalText.of("WARNING: no reason is recorded from " + RunOnceOptions.ERROR_LOG + " " + file
                + ": " + problem + ". Name the text file to which the job appends its errors, as with 2>>FILE"));
        return "";
    }

    private static String describe(Throwable failure) {
        if (failure instanceof NoSuchFileException) {
            return "it does not exist";
        }
        return failure instanceof AccessDeniedException
                ? "this user may not read it"
                : String.valueOf(failure.getMessage());
    }

    private Optional<PreviousEnd> findEnd() throws IOException {
        try {
            BasicFileAttributes attributes = attributes();
            return Optional.of(new PreviousEnd(attributes, markBefore(attributes.size())));
        } catch (NoSuchFileException createdByTheJob) {
            return Optional.empty();
        }
    }

    private String readAfter(Optional<PreviousEnd> end) throws IOException {
        BasicFileAttributes now = attributes();
        long firstNew = end.isPresent() && isContinued(end.get(), now)
                ? end.get().attributes().size()
                : 0;
        long from = Math.max(firstNew, now.size() - MAX_BYTES);
        // After logrotate's copytruncate, a writer that does not append leaves zeros before its lines.
        String text = StandardCharsets.UTF_8.decode(read(from, now.size())).toString();
        String lines = text.replaceFirst("^\\x00+", "");
        boolean isCut = from > firstNew && lines.equals(text);
        String afterBinary = lines.replaceFirst("(?s)^.*\\x00[^\n]*", "");
        if (afterBinary.isBlank() && !lines.isBlank()) {
            throw new IOException("it ends with binary data");
        }
        if (now.size() == 0
                && end.filter(before -> !Objects.equals(before.attributes().fileKey(), now.fileKey()))
                        .isPresent()) {
            throw new IOException("it was replaced during the attempt");
        }
        return FailureReason.ofLog(afterBinary, isCut);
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
        BasicFileAttributes attributes = Files.readAttributes(file, BasicFileAttributes.class);
        if (!attributes.isRegularFile()) {
            throw new IOException("it is not a regular file");
        }
        return attributes;
    }

    private ByteBuffer markBefore(long end) throws IOException {
        return read(Math.max(0, end - MARK_BYTES), end);
    }

    private ByteBuffer read(long from, long to) throws IOException {
        try (SeekableByteChannel channel = Files.newByteChannel(file)) {
            return ByteBuffer.wrap(
                    Channels.newInputStream(channel.position(from)).readNBytes((int) (to - from)));
        }
    }

    /** Returns a future that is done, or cancelled at the limit. */
    private static <T> Future<T> callWithLimit(Callable<T> reading) throws InterruptedException {
        FutureTask<T> task = new FutureTask<>(reading);
        Thread reader = new Thread(task, "error-log");
        reader.setDaemon(true);
        reader.start();
        reader.join(TIME_LIMIT.toMillis());
        task.cancel(false);
        return task;
    }
}
