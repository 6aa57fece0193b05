package io.claviger.internal.text;

import java.util.Collection;
import java.util.Comparator;
import java.util.Optional;

/** Finds the word that a user probably meant. */
public final class TypoSuggester {
    /** A word is suggested only if it differs in at most this many letters. */
    private static final int MAX_DISTANCE = 2;

    /** A word up to this length may differ in one letter only: {@code ttl} is not a typo for {@code tls}. */
    private static final int SHORT_WORD_LENGTH = 4;

    private TypoSuggester() {}

    /** Returns the known word that is most like the typed one; empty if none is similar. */
    public static Optional<String> nearest(Collection<String> known, String typed) {
        return known.stream()
                .filter(word -> distance(word, typed)
                        <= Math.min(typed.length() <= SHORT_WORD_LENGTH ? 1 : MAX_DISTANCE, typed.length() - 1))
                .min(Comparator.comparingInt(word -> distance(word, typed)));
    }

    /** Returns a question to follow a sentence, such as {@code " Did you mean lock?"}; empty if no word is similar. */
    public static String didYouMean(Collection<String> known, String typed) {
        return nearest(known, typed).map(word -> " Did you mean " + word + "?").orElse("");
    }

    /**
     * Returns the number of letters to insert, remove, replace or swap with a neighbour to turn one text into the other. For
     * texts that are far apart, it may be {@link Integer#MAX_VALUE}.
     */
    public static int distance(String from, String to) {
        if (Math.abs(from.length() - to.length()) > MAX_DISTANCE) {
            return Integer.MAX_VALUE;
        }
        int[][] steps = new int[from.length() + 1][to.length() + 1];
        for (int i = 0; i <= from.length(); i++) {
            for (int j = 0; j <= to.length(); j++) {
                if (i == 0 || j == 0) {
                    steps[i][j] = i + j;
                    continue;
                }
                int replaced = steps[i - 1][j - 1] + (from.charAt(i - 1) == to.charAt(j - 1) ? 0 : 1);
                steps[i][j] = Math.min(replaced, 1 + Math.min(steps[i - 1][j], steps[i][j - 1]));
                if (i > 1
                        && j > 1
                        && from.charAt(i - 1) == to.charAt(j - 2)
                        && from.charAt(i - 2) == to.charAt(j - 1)) {
                    steps[i][j] = Math.min(steps[i][j], 1 + steps[i - 2][j - 2]);
                }
            }
        }
        return steps[from.length()][to.length()];
    }
}
