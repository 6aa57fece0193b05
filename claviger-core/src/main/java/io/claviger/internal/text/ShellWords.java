package io.claviger.internal.text;

import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * Quotes the arguments of commands that a user can copy into bash, zsh or fish. Other clients choose names, so a name
 * must arrive as one unchanged argument in each of these shells. The console's {@code text.js} has the same rules.
 *
 * <p>In fish, a backslash escapes even between apostrophes, and {@code $'…'} does not exist. So apostrophes and
 * backslashes stand outside the quotes, and {@code printf} writes the characters that cannot be shown.
 */
public final class ShellWords {
    /** Matches a word without special characters. zsh expands {@code =ls}, and fish expands {@code %self}. */
    private static final Pattern PLAIN = Pattern.compile("[\\w./:@+,-]+");

    /** Finds characters that are invisible, that copying may change, or that a CI runner reads as its command. */
    private static final Pattern UNPRINTABLE = Pattern.compile("(?! )[\\p{C}\\p{Z}]| {2}|##\\w*\\[");

    private static final Pattern QUOTED_OR_ESCAPED = Pattern.compile("([^'\\\\]+)|['\\\\]");

    private ShellWords() {}

    /** Returns a text as one word of a command. The text must not contain NUL or end with a line feed. */
    public static String word(String text) {
        return PLAIN.matcher(text).matches() ? text : quoted(text);
    }

    /**
     * Returns a command with a name as its last argument.
     *
     * @param start the command with its options, such as {@code claviger unlock --all}
     * @return empty if the name contains NUL, which no argument can
     */
    public static Optional<String> command(String start, String name) {
        return command(start, name, word(name));
    }

    /** Like {@link #command(String, String)}, for a command within a sentence: even a plain name is quoted. */
    public static Optional<String> commandInSentence(String start, String name) {
        return command(start, name, quoted(name));
    }

    private static Optional<String> command(String start, String name, String word) {
        if (name.indexOf('\0') >= 0) {
            return Optional.empty();
        }
        // A command substitution drops the line feeds at its end.
        if (name.endsWith("\n")) {
            return Optional.of(printf(name) + " | xargs -0 " + start + " --");
        }
        return Optional.of(start + (name.startsWith("-") ? " -- " : " ") + word);
    }

    private static String quoted(String text) {
        if (text.isEmpty()) {
            return "''";
        }
        if (UNPRINTABLE.matcher(text).find()) {
            return "\"$(" + printf(text) + ")\"";
        }
        return QUOTED_OR_ESCAPED.matcher(text).replaceAll(part -> part.group(1) == null ? "\\\\$0" : "'$0'");
    }

    private static String printf(String text) {
        StringBuilder format = new StringBuilder("printf '");
        for (byte each : text.getBytes(StandardCharsets.UTF_8)) {
            boolean isPlain = each > 0 && (Character.isLetterOrDigit(each) || "_./:".indexOf(each) >= 0);
            format.append(isPlain ? String.valueOf((char) each) : String.format("\\%03o", each));
        }
        return format.append('\'').toString();
    }
}
