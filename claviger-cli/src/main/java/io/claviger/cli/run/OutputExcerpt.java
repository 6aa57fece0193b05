package io.claviger.cli.run;

import io.claviger.internal.failure.FailureReason;
import io.claviger.once.FailedAttempt;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/**
 * The end of a job's output as lines that may be stored: without secrets, colours, control characters and binary data.
 * Immutable.
 */
final class OutputExcerpt {
    /** Java and Node print the cause first, and then more frames than a record has room for. */
    private static final int MAX_FRAMES = 3;

    private static final Pattern FRAME = Pattern.compile("\\s+at \\S.*");
    private static final Pattern LINE_END = Pattern.compile("\n");
    private static final Pattern UNPRINTABLE = Pattern.compile("[\\p{Cc}\\p{Zl}\\p{Zp}\\uFFFD&&[^\t]]+");

    /** The control sequences of ECMA-48, and the commands for titles, links and progress bars. */
    private static final Pattern ESCAPE_SEQUENCE =
            Pattern.compile("\\e\\[[0-?]*[ -/]*[@-~]|\\e][^\\a\\e\n]*(?:\\a|\\e\\\\)");

    private static final double MIN_SHARE_OF_TEXT = 0.9;
    private static final String BINARY = "(binary output)";
    private static final String TOO_LONG = "(a line that is too long to keep)";

    private final List<String> lines;
    private final boolean isCut;

    /** @param isCut whether the job has printed more before this text */
    OutputExcerpt(String end, boolean isCut, JobSecrets secrets) {
        this.isCut = isCut;
        String plain = plain(end, isCut, secrets);
        String masked = FailureReason.maskedLog(plain, isCut);
        if (masked.isBlank() && !plain.isBlank()) {
            // The first word after a cut is dropped, because it may be the rest of a secret.
            this.lines = List.of(isBinary(plain) ? BINARY : TOO_LONG);
        } else {
            this.lines = withoutBinary(LINE_END.splitAsStream(masked).toList()).stream()
                    .map(OutputExcerpt::asOnTerminal)
                    .toList();
        }
    }

    /** Returns the last lines of a log as a reason, whether they name an error or not. */
    static String lastLines(String end, boolean isCut, JobSecrets secrets) {
        return FailureReason.ofLog(plain(end, isCut, secrets), isCut);
    }

    /** Colours go first, because they can stand within a secret. */
    private static String plain(String end, boolean isCut, JobSecrets secrets) {
        return secrets.hideIn(ESCAPE_SEQUENCE.matcher(end).replaceAll(""), isCut);
    }

    /** Replaces the first and the last binary line, and all between them. */
    private static List<String> withoutBinary(List<String> all) {
        int[] binary =
                IntStream.range(0, all.size()).filter(i -> isBinary(all.get(i))).toArray();
        List<String> kept = new ArrayList<>(all);
        if (binary.length > 0) {
            kept.subList(binary[0], binary[binary.length - 1] + 1).clear();
            kept.add(binary[0], BINARY);
        }
        return kept;
    }

    /** A zero alone does not decide: PHP has one in the name of each anonymous class, and so in its errors. */
    private static boolean isBinary(String line) {
        return line.indexOf('\0') >= 0
                && UNPRINTABLE.matcher(line).replaceAll("").length() < line.length() * MIN_SHARE_OF_TEXT;
    }

    /** A progress meter returns to the start of its line, so only its last state remains. */
    private static String asOnTerminal(String line) {
        String stripped = line.stripTrailing();
        return UNPRINTABLE
                .matcher(stripped.substring(stripped.lastIndexOf('\r') + 1))
                .replaceAll("?");
    }

    /** Returns the lines that most likely name the cause of a failure, as a reason. */
    String reason() {
        return CauseFinder.reason(lines);
    }

    /** Returns the text as it is kept, with a note if its beginning is missing. */
    FailedAttempt.Output output() {
        return isCut ? FailedAttempt.Output.ofEnd(text()) : FailedAttempt.Output.of(text());
    }

    /** Returns the text. If a record has no room for all of it, each stack trace has only its first frames. */
    String text() {
        String whole = text(Integer.MAX_VALUE - 1);
        return !isCut && whole.length() <= FailedAttempt.Output.MAX_LENGTH ? whole : text(MAX_FRAMES);
    }

    private String text(int maxFrames) {
        List<String> kept = new ArrayList<>();
        int frames = 0;
        for (String line : lines) {
            frames = FRAME.matcher(line).matches() ? frames + 1 : 0;
            if (frames <= maxFrames + 1 && !(kept.isEmpty() && line.isEmpty())) {
                kept.add(frames > maxFrames ? "\t..." : line);
            }
        }
        return String.join("\n", kept).stripTrailing();
    }
}
