package io.claviger.internal.text;

import java.util.ArrayList;
import java.util.List;

/** Parses lists of servers, such as {@code lock1, lock2:7000} and {@code a=lock1,b=lock2}. */
public final class ServerListParser {
    private static final String SCHEME = "claviger://";

    private ServerListParser() {}

    /**
     * Returns the entries of a list. An entry may have stray characters, {@code claviger://} before it and a slash after
     * it, which are removed.
     *
     * @throws IllegalArgumentException if an entry has a placeholder, a path, a quotation mark or an invisible character
     */
    public static List<String> split(String text) {
        List<String> entries = new ArrayList<>();
        for (String given : StrayCharacters.remove(text).split(",", -1)) {
            String entry = StrayCharacters.remove(given);
            entry = entry.startsWith(SCHEME) ? entry.substring(SCHEME.length()) : entry;
            entry = entry.endsWith("/") ? entry.substring(0, entry.length() - 1) : entry;
            check(entry);
            entries.add(entry);
        }
        return entries;
    }

    private static void check(String entry) {
        for (int at = 0; at < entry.length(); at++) {
            char c = entry.charAt(at);
            if (PlaceholderDetector.isVariable(entry, at)) {
                throw invalid(entry, "a placeholder, which Claviger does not expand. Write the name of the host");
            }
            if (c == '/') {
                throw invalid(entry, "a path. Write HOST or HOST:PORT");
            }
            if (StrayCharacters.isQuotationMark(c)) {
                throw invalid(entry, "a stray quotation mark. Remove it");
            }
            if (c != ' ' && StrayCharacters.isInvisible(c)) {
                throw invalid(entry, "an invisible character. Separate servers with commas");
            }
        }
    }

    private static IllegalArgumentException invalid(String entry, String problem) {
        return new IllegalArgumentException(
                StrayCharacters.quoted(entry) + " is no host name or address: it has " + problem);
    }
}
