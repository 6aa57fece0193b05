package io.claviger.internal.text;

import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Replaces the blanks that separate the parts of a line, but that the YAML library refuses: tabs, and the no-break spaces in text
 * from a web page.
 */
public final class YamlWhitespaceNormalizer {
    private static final Pattern QUOTED_OR_BLANKS = Pattern.compile("\"[^\"\\n]*+\"|'[^'\\n]*+'|([ \\t]++)");

    private static final Pattern NO_BREAK_AFTER_KEY =
            Pattern.compile("(?m)^(\uFEFF? *+(?:[\\w.-]++|\"[^\"\\n]*+\"):)\u00a0");

    private YamlWhitespaceNormalizer() {}

    /** Returns a text of the same length. The tabs in indentation and within values stay. */
    public static String toSpaces(String text) {
        return withoutTabs(NO_BREAK_AFTER_KEY.matcher(text).replaceAll("$1 "));
    }

    private static String withoutTabs(String text) {
        if (text.indexOf('\t') < 0) {
            return text;
        }
        StringBuilder result = new StringBuilder(text);
        for (Matcher found = QUOTED_OR_BLANKS.matcher(text); found.find(); ) {
            char before = found.start() == 0 ? '\n' : text.charAt(found.start() - 1);
            char after = found.end() == text.length() ? '\n' : text.charAt(found.end());
            if (found.group(1) != null && (":-,[{".indexOf(before) >= 0 || "#\r\n".indexOf(after) >= 0)) {
                result.replace(found.start(), found.end(), " ".repeat(found.end() - found.start()));
            }
        }
        return result.toString();
    }
}
