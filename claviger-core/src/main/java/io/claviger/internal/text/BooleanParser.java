package io.claviger.internal.text;

import java.util.Locale;
import java.util.Optional;

/**
 * Parses booleans, in any letter case: {@code true}, {@code yes}, {@code on}, {@code 1}, {@code t}, {@code y}, and
 * their opposites. These are the words of YAML 1.1, Go and Spring together.
 */
public final class BooleanParser {
    private BooleanParser() {}

    /**
     * Parses a boolean.
     *
     * @throws IllegalArgumentException if the text is not a boolean
     */
    public static boolean parse(String text) {
        Optional<Boolean> value = find(text);
        if (value.isEmpty()) {
            throw new IllegalArgumentException(StrayCharacters.quoted(text) + " is not true or false");
        }
        return value.get();
    }

    /** Parses a boolean. Returns empty if the text is not a boolean. */
    public static Optional<Boolean> find(String text) {
        return switch (StrayCharacters.remove(text).toLowerCase(Locale.ROOT)) {
            case "true", "yes", "on", "1", "t", "y" -> Optional.of(true);
            case "false", "no", "off", "0", "f", "n" -> Optional.of(false);
            default -> Optional.empty();
        };
    }
}
