package io.claviger.cli.run;

import io.claviger.internal.failure.FailureReason;
import java.util.List;
import java.util.regex.Pattern;

/**
 * Picks the lines of a job's output that most likely name the cause of its failure. The last line alone rarely does:
 * most programs end with a summary, such as "exiting due to previous errors".
 */
final class CauseFinder {
    /** Frames and source lines repeat the words of errors without being one. */
    private static final Pattern NOISE = Pattern.compile("\\s+(at \\S.*|\\.\\.\\. \\d+ .*|File \".*)|\\s{4,}.*"
            + "|Traceback .*|During handling .*|The above exception .*");

    /** A line of {@code set -x} has the arguments of a command, which may be secret, and must not reach an alert. */
    private static final Pattern TRACE = Pattern.compile("\\++ .*");

    /** A word of error, unless it is a part of a path. */
    private static final Pattern ERROR = Pattern.compile("(?i)(?<![\\w/.-])(?:[\\w.]*(?:error|exception)"
            + "|fatal|panic|failed|failure|cannot|can't|could not|unable to|problem)\\b(?![/.-]\\w)");

    /** The texts of the operating system, which most programs quote. */
    private static final Pattern SYSTEM_ERROR = Pattern.compile("(?i)no such |not found|denied|refused|no space"
            + "|quota exceeded|timed out|out of memory|read-only file|unreachable|not permitted");

    private static final String SEPARATOR = " | ";
    private static final int ROOM = FailureReason.MAX_LENGTH - SEPARATOR.length();

    private CauseFinder() {}

    /**
     * Returns the last line with a text of the operating system, or else the first error, followed by the last error.
     * Without any error, it returns the last lines.
     *
     * @param all without secrets, because a line may be cut
     */
    static String reason(List<String> all) {
        List<String> lines =
                all.stream().filter(line -> !TRACE.matcher(line).matches()).toList();
        List<String> errors = lines.stream()
                .filter(line -> !NOISE.matcher(line).matches())
                .filter(line -> ERROR.matcher(line).find() || isSystemError(line))
                .map(String::strip)
                .toList();
        if (errors.isEmpty()) {
            return FailureReason.ofLog(String.join("\n", lines), false);
        }
        String cause = errors.stream()
                .filter(CauseFinder::isSystemError)
                .reduce((earlier, later) -> later)
                .orElse(errors.get(0));
        String last = errors.get(errors.size() - 1);
        if (cause.equals(last)) {
            return FailureReason.ofLog(last, false);
        }
        String first = FailureReason.shortened(cause, Math.max(ROOM / 2, ROOM - last.length()));
        return FailureReason.ofText(first + SEPARATOR + FailureReason.shortened(last, ROOM - first.length()));
    }

    private static boolean isSystemError(String line) {
        return SYSTEM_ERROR.matcher(line).find();
    }
}
