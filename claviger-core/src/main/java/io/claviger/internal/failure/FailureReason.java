package io.claviger.internal.failure;

import io.claviger.internal.text.SecretMasker;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Turns an exception or the end of a log into the reason of a failed run (SPEC O36): one line of up to 255 characters.
 * Secrets are masked before the text is cut, because a part of a secret is no longer recognized.
 */
public final class FailureReason {
    /** The most that is read of a message, in characters, or of a log, in bytes. */
    public static final int MAX_INPUT = 4_096;

    /** The length of the longest reason. */
    public static final int MAX_LENGTH = 255;

    /** Causes can form a cycle. */
    private static final int MAX_CAUSES = 20;

    private static final String LINE_SEPARATOR = " | ";
    private static final String OMISSION = " ... ";
    private static final String COLOR = "\\e(?:\\[[0-9;?]*|\\()[A-Za-z]";

    /** Java and Node print the cause first, and then more lines than a reason has room for. */
    private static final String STACK_FRAME = "\\s+(at \\S.*|\\.\\.\\. \\d+ .*)";

    private static final String BLANKS = "[\\p{Cc}\\p{Cs}\\p{Z}]+";
    private static final String SECRET_PARAMETER =
            "(?i)([?&;][\\w.-]{0,40}(?:key|token|secret|signature|sig|credential|pwd|passwd|password|pass|auth)=)[^\\s&'\"]+";

    /** Git and many APIs take a token in place of the user. */
    private static final String USER_WITHOUT_PASSWORD = "(?i)(https?://)[^\\s:/?@]+@";

    private FailureReason() {}

    /** Returns the type of an exception. With {@code withMessage}, its message and its root cause follow. */
    public static String of(Throwable failure, boolean withMessage) {
        try {
            return ofText(
                    withMessage ? withRootCause(failure) : failure.getClass().getName());
        } catch (RuntimeException brokenMessage) {
            return of(failure, false);
        }
    }

    private static String withRootCause(Throwable failure) {
        Throwable root = Stream.iterate(failure, cause -> cause != null, Throwable::getCause)
                .limit(MAX_CAUSES)
                .reduce(failure, (outer, inner) -> inner);
        String outer = describe(failure);
        String inner = describe(root);
        return outer.contains(inner) ? outer : outer + "; caused by " + inner;
    }

    private static String describe(Throwable failure) {
        return failure.getClass().getName()
                + Optional.ofNullable(failure.getMessage())
                        .filter(message -> !message.isBlank())
                        .map(message -> ": " + ofText(message))
                        .orElse("");
    }

    /** Returns a text as a reason. A long one loses its middle, since the cause often stands at the end. */
    public static String ofText(String text) {
        return shortened(oneLine(masked(beginning(text))), MAX_LENGTH);
    }

    /**
     * Returns the last lines of a log that fit into a reason.
     *
     * @param isCut whether the log has more text before this
     */
    public static String ofLog(String end, boolean isCut) {
        List<String> lines = maskedLog(end, isCut)
                .lines()
                .filter(line -> !line.matches(STACK_FRAME))
                .map(FailureReason::oneLine)
                .filter(line -> !line.isEmpty())
                .toList();
        int first = Math.max(0, lines.size() - 1);
        while (first > 0 && joinedFrom(lines, first - 1).length() <= MAX_LENGTH) {
            first--;
        }
        // A short last line, such as "Aborted", must not displace a long one with the cause.
        boolean hasRoom = first > 0 && joinedFrom(lines, first).length() < MAX_LENGTH / 4;
        return shortened(joinedFrom(lines, hasRoom ? first - 1 : first), MAX_LENGTH);
    }

    /**
     * Returns the end of a log without its secrets and colours.
     *
     * @param isCut whether the log has more text before this
     */
    public static String maskedLog(String end, boolean isCut) {
        // The cut may have removed the start of a URL or of a key.
        return masked(isCut ? end.replaceFirst("^[^\\s\"]+", "") : end)
                .replaceFirst("(?s)^.*-----END[ 0-9A-Z]+-----", SecretMasker.HIDDEN);
    }

    private static String joinedFrom(List<String> lines, int first) {
        return String.join(LINE_SEPARATOR, lines.subList(first, lines.size()));
    }

    /** Ends at a whole word, because the password in a URL is only recognized by the {@code @} after it. */
    private static String beginning(String text) {
        return text.length() <= MAX_INPUT ? text : text.substring(0, MAX_INPUT).replaceFirst("(?<!\\S)\\S++\\z", "");
    }

    private static String masked(String text) {
        return SecretMasker.hideAll(text.replaceAll(COLOR, ""))
                .replaceAll(SECRET_PARAMETER, "$1" + SecretMasker.HIDDEN)
                .replaceAll(USER_WITHOUT_PASSWORD, "$1" + SecretMasker.HIDDEN + "@");
    }

    private static String oneLine(String text) {
        return text.replaceAll(BLANKS, " ").strip();
    }

    /** Returns a masked line, without its middle if it is longer than a limit. */
    public static String shortened(String line, int maxLength) {
        int half = (maxLength - OMISSION.length()) / 2;
        // oneLine removes the half of a surrogate pair.
        return line.length() <= maxLength
                ? line
                : oneLine(line.substring(0, half) + OMISSION + line.substring(line.length() - half));
    }
}
