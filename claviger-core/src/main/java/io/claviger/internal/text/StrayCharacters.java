package io.claviger.internal.text;

import java.util.Optional;

/**
 * Finds the characters that editors and files of variables leave around a value: line ends, byte order marks, blanks
 * and quotation marks.
 */
public final class StrayCharacters {
    private static final char BYTE_ORDER_MARK = 0xFEFF;

    /** Quotation marks, including those of word processors. Each closes the one at its index in the other text. */
    private static final String OPENING = "\"'“‘„«";

    private static final String CLOSING = "\"'”’“»";

    /** A message shows this many characters of a value. */
    private static final int MAX_SHOWN = 300;

    private StrayCharacters() {}

    /** Removes the invisible characters around a text, and one pair of quotation marks. */
    public static String remove(String text) {
        String value = trim(text);
        return isQuoted(value) ? trim(value.substring(1, value.length() - 1)) : value;
    }

    /** Removes the invisible characters around a text. */
    public static String trim(String text) {
        int start = 0;
        int end = text.length();
        while (start < end && isInvisible(text.charAt(start))) {
            start++;
        }
        while (end > start && isInvisible(text.charAt(end - 1))) {
            end--;
        }
        return text.substring(start, end);
    }

    /**
     * Describes what {@link #remove} would remove, such as {@code ends with a space}.
     *
     * @return empty if there is nothing to remove
     */
    public static Optional<String> describe(String text) {
        if (text.isEmpty()) {
            return Optional.empty();
        }
        char last = text.charAt(text.length() - 1);
        if (isInvisible(last)) {
            return Optional.of("ends with " + name(last));
        }
        if (isInvisible(text.charAt(0))) {
            return Optional.of("begins with " + name(text.charAt(0)));
        }
        return isQuoted(text) ? Optional.of("has quotation marks around it") : Optional.empty();
    }

    /** Returns a text for a message: in quotation marks, on one line, shortened, with invisible characters escaped and secrets hidden. */
    public static String quoted(String value) {
        String text = SecretMasker.hideAll(SecretMasker.hideRandomWord(value));
        StringBuilder shown = new StringBuilder("'");
        for (int i = 0; i < Math.min(text.length(), MAX_SHOWN); i++) {
            char c = text.charAt(i);
            if (c != ' ' && isInvisible(c)) {
                shown.append(String.format(c < 0x100 ? "\\x%02x" : "\\u%04x", (int) c));
            } else {
                shown.append(c);
            }
        }
        return shown.append(text.length() > MAX_SHOWN ? "…'" : "'").toString();
    }

    /** Returns whether a character is a blank of any width, a control character, or a mark without a width. */
    public static boolean isInvisible(char c) {
        return Character.isSpaceChar(c) || Character.isISOControl(c) || Character.getType(c) == Character.FORMAT;
    }

    /** Returns whether a character is a quotation mark, straight or curved. */
    static boolean isQuotationMark(char c) {
        return OPENING.indexOf(c) >= 0 || CLOSING.indexOf(c) >= 0;
    }

    private static boolean isQuoted(String text) {
        int kind = text.length() < 2 ? -1 : OPENING.indexOf(text.charAt(0));
        // The marks at the ends of 'a', 'b' are not a pair.
        return kind >= 0 && text.indexOf(CLOSING.charAt(kind), 1) == text.length() - 1;
    }

    /** Describes an invisible character, such as {@code a tab}. */
    public static String name(char c) {
        return switch (c) {
            case '\r' -> "a carriage return (a Windows line end)";
            case '\n' -> "a line end";
            case '\t' -> "a tab";
            case ' ' -> "a space";
            case BYTE_ORDER_MARK -> "a byte order mark";
            default -> String.format("the invisible character U+%04X", (int) c);
        };
    }
}
