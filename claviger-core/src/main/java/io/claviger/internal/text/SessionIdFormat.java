package io.claviger.internal.text;

import java.util.HexFormat;
import java.util.OptionalLong;

/** Formats and parses the id of a session for people and for JSON, whose numbers are exact up to 53 bits only. */
public final class SessionIdFormat {
    private SessionIdFormat() {}

    /** Returns 16 hexadecimal digits. */
    public static String format(long session) {
        return HexFormat.of().toHexDigits(session);
    }

    /** Parses an id, also without its leading zeros; empty if the text is not an id. */
    public static OptionalLong parse(String text) {
        String digits = text.strip();
        return digits.matches("\\p{XDigit}{1,16}")
                ? OptionalLong.of(HexFormat.fromHexDigitsToLong(digits))
                : OptionalLong.empty();
    }
}
