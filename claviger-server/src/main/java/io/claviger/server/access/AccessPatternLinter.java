package io.claviger.server.access;

import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/** Finds valid patterns that were probably meant in another syntax. Their characters are all legal in names. */
public final class AccessPatternLinter {
    private static final String LITERAL = ", but only a * at the end is special, and all else matches itself. ";
    private static final String PREFIX = "For a prefix, write it as in 'billing/*'";

    private record Mistake(Pattern form, String explanation) {
        Mistake(String form, String explanation) {
            this(Pattern.compile(form), explanation);
        }
    }

    /** The first match counts. */
    private static final List<Mistake> MISTAKES = List.of(
            new Mistake(
                    "\\$[{(\\w]|\\{\\{|\\{\\w*}|%[A-Za-z_]\\w{2,}%|%\\(|<[\\w-]+>|`",
                    "looks like an unexpanded variable" + LITERAL
                            + "Write the value, or use double quotes in the shell"),
            new Mistake("%(?!\\p{XDigit}{2})", "looks like SQL" + LITERAL + PREFIX),
            new Mistake(
                    "^\\^|\\$$|(^|[/:_.-])\\.\\*|\\.\\+|\\\\[dwsS./-]|\\[.+]|\\||\\?|\\)[*+]|\\{.*,.*}",
                    "looks like a regular expression or a pattern of the shell" + LITERAL + PREFIX),
            new Mistake(
                    "\\.\\*",
                    "looks like a regular expression, but matches only names that have this dot. If yours do not, remove it"),
            new Mistake(
                    "^/\\*$|(?<!:)//",
                    "has an empty part, as from a variable that is not set. Check the name before the /"));

    private AccessPatternLinter() {}

    /** Returns a warning with the remedy; empty if the pattern looks right. */
    public static Optional<String> of(String pattern) {
        return MISTAKES.stream()
                .filter(mistake -> mistake.form.matcher(pattern).find())
                .map(Mistake::explanation)
                .findFirst()
                .or(() -> pattern.endsWith("/")
                        ? Optional.of("matches only this name. For a prefix, write '" + pattern + "*'")
                        : Optional.empty())
                .map(explanation -> "'" + pattern + "' " + explanation);
    }
}
