package io.claviger.internal.text;

import java.util.Optional;
import java.util.regex.Pattern;

/** Finds the placeholders that a shell, systemd, Windows, Spring or a template should have replaced. */
public final class PlaceholderDetector {
    private static final Pattern WHOLE =
            Pattern.compile("\\$\\{.+}|\\$\\(.+\\)|\\{\\{.+}}|\\$[A-Z_][A-Z0-9_]*|%[A-Z_][A-Z0-9_]{2,}%");

    /** The shortest name between two percent signs. Two letters may be an escape of a URL. */
    private static final int MIN_WINDOWS_NAME_LENGTH = 3;

    private PlaceholderDetector() {}

    /** Returns whether a text is one placeholder and nothing else. A secret may well contain their characters. */
    public static boolean isWhole(String text) {
        return WHOLE.matcher(StrayCharacters.remove(text)).matches();
    }

    /**
     * Returns the first placeholder in one part of a path, up to the end of the part.
     *
     * @param isFirst whether the path begins with this part
     */
    static Optional<String> find(String part, boolean isFirst) {
        // "?" is what Java puts into ${user.home} for a user without an account.
        if ((isFirst && (part.startsWith("~") || part.equals("?"))) || (part.startsWith("<") && part.endsWith(">"))) {
            return Optional.of(part);
        }
        for (int at = 0; at < part.length(); at++) {
            if (isVariable(part, at) || isSpecifier(part, at)) {
                return Optional.of(part.substring(at));
            }
        }
        return Optional.empty();
    }

    /** Returns whether {@code $NAME}, <code>${</code>, {@code $(} or <code>{{</code> begins at an index. */
    static boolean isVariable(String text, int at) {
        return text.startsWith("${", at)
                || text.startsWith("$(", at)
                || text.startsWith("{{", at)
                || (text.charAt(at) == '$' && lettersAfter(text, at) > 0);
    }

    /** Returns whether {@code %h} or {@code %NAME%} begins at an index. */
    private static boolean isSpecifier(String text, int at) {
        if (text.charAt(at) != '%') {
            return false;
        }
        int letters = lettersAfter(text, at);
        int end = at + 1 + letters;
        return letters == 1
                ? end == text.length() || !Character.isDigit(text.charAt(end))
                : letters >= MIN_WINDOWS_NAME_LENGTH && text.startsWith("%", end);
    }

    private static int lettersAfter(String text, int at) {
        int end = at + 1;
        while (end < text.length() && (Character.isLetter(text.charAt(end)) || text.charAt(end) == '_')) {
            end++;
        }
        return end - at - 1;
    }
}
