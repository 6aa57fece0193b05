package io.claviger.cli.process;

/** Prepares external text for a quotation in a message. */
public final class OneLineEscaper {
    /** The longest quotation, in characters. */
    private static final int MAX_QUOTED = 200;

    private OneLineEscaper() {}

    /** Returns the text with its control characters escaped and its length limited. */
    public static String of(String text) {
        StringBuilder line = new StringBuilder();
        text.codePoints().limit(MAX_QUOTED).forEach(c -> {
            if (Character.isISOControl(c)) {
                line.append(String.format("\\x%02x", c));
            } else {
                line.appendCodePoint(c);
            }
        });
        return text.codePointCount(0, text.length()) > MAX_QUOTED ? line + "…" : line.toString();
    }
}
