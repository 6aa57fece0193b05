package io.claviger.internal;

import java.util.HexFormat;
import java.util.OptionalLong;

/** Spells the id of a session for people and for JSON, whose numbers are exact up to 53 bits only. */
public final class SessionIds {
    private SessionIds() {}

    /** Returns 16 hexadecimal digits. */
    public static String text(long session) {
        return HexFormat.of().toHexDigits(session);
    }

    /** Reads an id, also without its leading zeros; empty if the text is none. */
    public static OptionalLong parse(String text) {
        String digits = text.strip();
        return digits.matches("\\p{XDigit}{1,16}")
                ? OptionalLong.of(HexFormat.fromHexDigitsToLong(digits))
                : OptionalLong.empty();
    }
}
