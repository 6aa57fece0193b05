package io.claviger.cli.options;

import io.claviger.internal.text.StrayCharacters;
import java.util.Optional;

/**
 * Finds the names of locks and records that are probably mistakes. Word processors replace hyphens, blanks and
 * quotation marks, and files of variables leave line ends behind. Such a name would silently be another lock.
 */
public final class SuspectNameDetector {
    /** The option that switches all checks of names off. */
    public static final String LITERAL = "--literal";

    /** The characters that look like a hyphen, but are no dashes for Unicode, such as the minus sign. */
    private static final String OTHER_DASHES = "\u2212\u2043\u02d7\u2796\u2500\u2501\u30fc\uff70";

    private static final String NO_BREAK_SPACES = "\u00a0\u2007\u202f";

    /** These invisible characters belong to emoji and to Persian words. */
    private static final String JOINERS = "\u200c\u200d";

    /** The quotation marks that Unicode does not class as initial or final ones. */
    private static final String OTHER_QUOTES = "\"'„‚＂＇";

    private SuspectNameDetector() {}

    /**
     * Checks a name or a key.
     *
     * @throws BadOptionException if it is probably a mistake
     */
    public static void check(String name) {
        Optional<String> problem = problem(name);
        if (problem.isPresent()) {
            throw refusal(problem.get());
        }
    }

    /** Returns the exception for a word that would become a name. It explains how to use such a name. */
    static BadOptionException refusal(String problem) {
        return new BadOptionException(problem + ". If this really is the name, add " + LITERAL);
    }

    /** Describes the mistake in a word that a user may have meant as an option, or as several words. */
    static Optional<String> ofOption(String word) {
        int end = 0;
        while (end < word.length() && word.charAt(end) != '=' && !Character.isSpaceChar(word.charAt(end))) {
            end++;
        }
        String head = word.substring(0, end);
        if (head.isEmpty() || !isDash(head.charAt(0))) {
            return Optional.empty();
        }
        // The rest of the word may be a password.
        String shown = StrayCharacters.quoted(end == word.length() ? word : word.substring(0, end + 1) + "…");
        for (int i = 0; i < head.length(); i++) {
            char c = head.charAt(i);
            if (c != '-' && isDash(c)) {
                return Optional.of(shown + " has the dash " + code(c) + " in place of hyphens. Type it again: "
                        + withHyphens(head));
            }
        }
        if (end < word.length() && word.charAt(end) != '=') {
            return Optional.of(shown
                    + (word.charAt(end) == ' '
                            ? " is one word with a space in it. Write it without quotation marks"
                            : " is one word, joined by the non-breaking or wide space " + code(word.charAt(end))
                                    + ". Type an ordinary space there"));
        }
        return Optional.empty();
    }

    /** Describes the mistake in a name. Returns empty for an ordinary one. */
    static Optional<String> problem(String name) {
        if (name.isEmpty()) {
            return Optional.empty();
        }
        // A name can begin with a plain hyphen only after "--", where it is intended.
        if (beginsWithOtherDash(name)) {
            return ofOption(name);
        }
        Optional<String> stray = StrayCharacters.describe(name);
        if (stray.isEmpty()) {
            stray = within(name);
        }
        return stray.isEmpty() ? stray : Optional.of(StrayCharacters.quoted(name) + " " + stray.get());
    }

    private static Optional<String> within(String name) {
        if (isQuote(name.charAt(0)) || isQuote(name.charAt(name.length() - 1))) {
            return Optional.of((isQuote(name.charAt(0)) ? "begins" : "ends") + " with a quotation mark");
        }
        for (int i = 0; i < name.length(); i++) {
            char c = name.charAt(i);
            if (NO_BREAK_SPACES.indexOf(c) >= 0) {
                return Optional.of("contains a non-breaking space");
            }
            if (StrayCharacters.isInvisible(c) && !Character.isSpaceChar(c) && JOINERS.indexOf(c) < 0) {
                return Optional.of("contains " + StrayCharacters.name(c));
            }
            if (c == ' ' && isLongOption(name.substring(i + 1))) {
                return Optional.of("is one word with an option in it");
            }
        }
        return Optional.empty();
    }

    private static boolean isLongOption(String text) {
        int dashes = text.startsWith("--") ? 2 : beginsWithOtherDash(text) ? 1 : 0;
        return dashes > 0 && text.length() > dashes && Character.isLowerCase(text.charAt(dashes));
    }

    /** Returns an option as it must be typed. Word processors make one dash of two hyphens. */
    private static String withHyphens(String option) {
        StringBuilder typed = new StringBuilder();
        for (int i = 0; i < option.length(); i++) {
            char c = option.charAt(i);
            typed.append(isDash(c) ? '-' : c);
        }
        return ArgumentSplitter.SEPARATOR + typed.toString().replaceFirst("^-+", "");
    }

    /** Returns whether a word begins with a character that only looks like a hyphen. */
    public static boolean beginsWithOtherDash(String word) {
        return !word.isEmpty() && word.charAt(0) != '-' && isDash(word.charAt(0));
    }

    private static boolean isDash(char c) {
        return Character.getType(c) == Character.DASH_PUNCTUATION || OTHER_DASHES.indexOf(c) >= 0;
    }

    private static boolean isQuote(char c) {
        int type = Character.getType(c);
        return type == Character.INITIAL_QUOTE_PUNCTUATION
                || type == Character.FINAL_QUOTE_PUNCTUATION
                || OTHER_QUOTES.indexOf(c) >= 0;
    }

    private static String code(char c) {
        return String.format("U+%04X", (int) c);
    }
}
