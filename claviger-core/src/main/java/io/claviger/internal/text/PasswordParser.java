package io.claviger.internal.text;

import java.nio.charset.StandardCharsets;
import java.util.List;

/**
 * Parses passwords. A password is one line. Line ends, byte order marks, blanks and quotation marks around it do not
 * belong to it. No message contains the text.
 */
public final class PasswordParser {
    /** The longest password, in bytes of UTF-8. */
    public static final int MAX_BYTES = 4 * 1024;

    private static final String BYTE_ORDER_MARK = "\uFEFF";

    private PasswordParser() {}

    /**
     * Reads the password of an option or a variable.
     *
     * @throws IllegalArgumentException if the text is empty, too long, or has a control character within the password
     */
    public static String parse(String text) {
        return acceptedForms(text).get(0);
    }

    /**
     * Reads the password of a client's file. Lines after it are ignored, because password managers put notes there.
     *
     * @throws IllegalArgumentException if the file is not text, or its first line is not a password
     */
    public static String ofClientFile(byte[] content) {
        List<String> lines = lines(TextFileDecoder.decode(content));
        return parse(lines.isEmpty() ? "" : lines.get(0));
    }

    /**
     * Returns what a server accepts for its password: the password, and then its line as it stands, which older clients
     * and those of other projects send. A server refuses a second line, so that a comment never becomes its password.
     *
     * @throws IllegalArgumentException if the text is empty, too long, or has a control character within the password
     */
    public static List<String> acceptedForms(String text) {
        List<String> lines = lines(text);
        if (lines.isEmpty()) {
            throw new IllegalArgumentException(
                    "the password is empty" + (text.isEmpty() ? "" : ", except for a line end or a byte order mark"));
        }
        String line = lines.get(0);
        String password = withoutStrayCharacters(line);
        if (password.getBytes(StandardCharsets.UTF_8).length > MAX_BYTES) {
            throw new IllegalArgumentException("the password is longer than " + MAX_BYTES + " bytes");
        }
        if (lines.size() > 1 || password.chars().anyMatch(Character::isISOControl)) {
            throw new IllegalArgumentException(
                    "the password has a line break or another control character. Write only the password, on one line");
        }
        return List.of(password, line);
    }

    /** Returns the lines that have visible characters. If there are none, a line of blanks is the password. */
    private static List<String> lines(String text) {
        List<String> visible = text.lines()
                .filter(line -> !StrayCharacters.trim(line).isEmpty())
                .limit(2)
                .toList();
        return visible.isEmpty()
                ? text.lines()
                        .filter(line -> !line.replace(BYTE_ORDER_MARK, "").isEmpty())
                        .limit(1)
                        .toList()
                : visible;
    }

    /** Removes all pairs of quotation marks, so that a client and a server agree however many each of them has. */
    private static String withoutStrayCharacters(String line) {
        String password = line.startsWith(BYTE_ORDER_MARK) ? line.substring(1) : line;
        String shorter = StrayCharacters.trim(password);
        while (!shorter.isEmpty()) {
            password = shorter;
            shorter = StrayCharacters.remove(password);
            if (shorter.equals(password) || shorter.length() > 2 * MAX_BYTES) {
                break;
            }
        }
        return password;
    }
}
