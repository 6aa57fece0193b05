package io.claviger.cli.process;

import io.claviger.internal.text.SecretMasker;

/** Prepares external text for a quotation in a message. */
public final class OneLineEscaper {
    /** The longest quotation, in characters. */
    private static final int MAX_QUOTED = 200;

    private OneLineEscaper() {}

    /** Returns the text with its control characters escaped, its length limited, and keys hidden. */
    public static String of(String external) {
        String text = RunnerCommandEscaper.escape(SecretMasker.hideKeys(external));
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
