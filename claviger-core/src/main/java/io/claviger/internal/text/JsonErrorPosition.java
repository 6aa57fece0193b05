package io.claviger.internal.text;

import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Finds the position of a syntax error in an exception of gson, which has it only in its message. */
public final class JsonErrorPosition {
    private static final Pattern POSITION = Pattern.compile("line \\d+ column \\d+");

    private JsonErrorPosition() {}

    /**
     * Returns the end of a sentence, such as {@code " at line 1 column 7"}; empty if the position is unknown. It names the
     * cause only if the syntax looks right. The rest of gson's message is about gson, and does not help users.
     */
    public static String suffix(Exception malformed) {
        String message = String.valueOf(malformed.getMessage());
        Matcher position = POSITION.matcher(message);
        String cause = message.startsWith("Unpaired surrogate") ? ": a text has an unpaired surrogate" : "";
        return position.find() ? " at " + position.group() + cause : "";
    }
}
