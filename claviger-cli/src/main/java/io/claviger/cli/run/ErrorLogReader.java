package io.claviger.cli.run;

import io.claviger.cli.output.TerminalText;
import io.claviger.internal.failure.FailureReason;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.function.Consumer;

/** Turns the lines that an attempt has added to the file of {@code --error-log} into its reason (SPEC O36). */
final class ErrorLogReader {
    private static final int MAX_BYTES = FailureReason.MAX_INPUT - 2 * LogTail.MARK_BYTES;

    private final Path file;
    private final LogTail tail;

    /** Notes the end of the file. <b>Blocks</b> for 3 s at most. */
    ErrorLogReader(Path file) throws InterruptedException {
        this.file = file;
        this.tail = new LogTail(() -> file);
    }

    /**
     * Returns the last new lines as a reason, which is empty if there are none. <b>Blocks</b> for 3 s at most.
     *
     * @param reporter prints a warning if the file is unusable
     */
    String newLines(JobSecrets secrets, Consumer<String> reporter) throws InterruptedException {
        try {
            LogTail.Text added = tail.read(MAX_BYTES);
            String afterBinary = added.text().replaceFirst("(?s)^.*\\x00[^\n]*", "");
            if (afterBinary.isBlank() && !added.text().isBlank()) {
                throw new IOException("it ends with binary data");
            }
            return OutputExcerpt.lastLines(afterBinary, added.isCut(), secrets);
        } catch (IOException unusable) {
            reporter.accept(TerminalText.of("WARNING: no reason is recorded from " + RunOnceOptions.ERROR_LOG + " "
                    + file + ": " + describe(unusable)
                    + ". Name the text file to which the job appends its errors, as with 2>>FILE"));
            return "";
        }
    }

    /** See {@link LogTail#isOnFullDisk}. */
    boolean isOnFullDisk() throws InterruptedException {
        return tail.isOnFullDisk();
    }

    private static String describe(IOException failure) {
        if (failure instanceof NoSuchFileException) {
            return "it does not exist";
        }
        return failure instanceof AccessDeniedException
                ? "this user may not read it"
                : String.valueOf(failure.getMessage());
    }
}
