package io.claviger.server.text;

import org.jspecify.annotations.Nullable;

/** The parameters that the server uses. All others are ignored, as in the original protocol. */
enum TextRequestParam {
    ID(0, "id"),
    KEY(1, "key"),
    NAME(2, "name"),
    WAIT(3, "wait"),
    SIZE(4, "size"),
    INFO(5, "info"),
    LEASE(6, "lease"),
    PERMITS(7, "permits"),
    CLIENT_ID(8, "client-id"),
    HALF_CLOSE(9, "half-close");

    static final int COUNT = values().length;

    private final int index;
    private final String word;

    TextRequestParam(int index, String word) {
        this.index = index;
        this.word = word;
    }

    /** Returns the position of the parameter in arrays: 0 to {@link #COUNT} - 1. */
    int index() {
        return index;
    }

    String word() {
        return word;
    }

    static @Nullable TextRequestParam of(byte[] line, int from, int to) {
        return switch (to - from) {
            case 2 -> ID.ifMatches(line, from, to);
            case 3 -> KEY.ifMatches(line, from, to);
            case 4 -> ofFour(line, from, to);
            case 5 -> LEASE.ifMatches(line, from, to);
            case 7 -> PERMITS.ifMatches(line, from, to);
            case 9 -> CLIENT_ID.ifMatches(line, from, to);
            case 10 -> HALF_CLOSE.ifMatches(line, from, to);
            default -> null;
        };
    }

    private static @Nullable TextRequestParam ofFour(byte[] line, int from, int to) {
        return switch (line[from]) {
            case 'n' -> NAME.ifMatches(line, from, to);
            case 'w' -> WAIT.ifMatches(line, from, to);
            case 's' -> SIZE.ifMatches(line, from, to);
            case 'i' -> INFO.ifMatches(line, from, to);
            default -> null;
        };
    }

    private @Nullable TextRequestParam ifMatches(byte[] line, int from, int to) {
        return isWord(word, line, from, to) ? this : null;
    }

    /** Compares a part of a line with a word, without copying it. */
    static boolean isWord(String word, byte[] line, int from, int to) {
        for (int i = from; i < to; i++) {
            if (i - from == word.length() || line[i] != word.charAt(i - from)) {
                return false;
            }
        }
        return to - from == word.length();
    }
}
