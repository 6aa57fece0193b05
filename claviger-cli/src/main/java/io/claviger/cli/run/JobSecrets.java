package io.claviger.cli.run;

import io.claviger.internal.text.SecretMasker;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Hides the secrets of a job in its output: the values of its variables whose names look secret, whatever follows such
 * a name in an assignment, and credentials of HTTP. Immutable.
 */
final class JobSecrets {
    private static final String WORD = "(?:pass(?!ed|ing)|pwd|secret|token|key|credential|auth(?!or(?!i[sz])))";
    private static final Pattern SECRET_NAME = Pattern.compile("(?i)" + WORD);

    /** An error often names the file of a secret, or the key of its run. */
    private static final Pattern PUBLIC_NAME =
            Pattern.compile("(?i)(OLD)?PWD|CLAVIGER_(TOKEN|ONCE_KEY)|.*_(FILE|PATH|DIR)");

    /** Hiding such a value would spoil every text that has it by chance. */
    private static final Pattern TRIVIAL_VALUE = Pattern.compile("(?is).{0,3}|true|false");

    /** As in {@code DB_PASSWORD=x}, {@code --token=x} and {@code "apiKey": "x"}. */
    private static final Pattern ASSIGNMENT = Pattern.compile("(?i)(" + WORD + "[\\w-]{0,40}(?<![_-](?:file|path))"
            + "(?:=|\\\\?[\"']: ?))(?:\\\\?\"[^\"\n]*\"|'[^'\n]*'|[^\\s'\"]+)");

    private static final Pattern HTTP_CREDENTIAL = Pattern.compile(
            "(?i)(\\bauthorization[\\\\\"']{0,2}[:=] ?[\\\\\"']{0,2}(?:[a-z]{3,10} +)?|\\bbearer +(?!token[.,:]?(?!\\S)))[^\\s'\"]+");

    /** The option of curl, as in {@code -u app:x}. */
    private static final Pattern USER_OPTION =
            Pattern.compile("( (?:-u ?|--user[ =])['\"]?[^\\s:'\"]{0,100}:)[^\\s'\"]+");

    private final List<String> values;

    JobSecrets(Map<String, String> environment) {
        values = environment.entrySet().stream()
                .filter(variable -> SECRET_NAME.matcher(variable.getKey()).find()
                        && !PUBLIC_NAME.matcher(variable.getKey()).matches())
                .flatMap(variable -> variable.getValue().lines().map(String::strip))
                .filter(value -> !TRIVIAL_VALUE.matcher(value).matches())
                .flatMap(JobSecrets::spellings)
                .distinct()
                .toList();
    }

    /** Returns a value as it is, and as it stands in a URL, in a trace of {@code set -x}, and in JSON. */
    private static Stream<String> spellings(String value) {
        return Stream.of(
                value,
                URLEncoder.encode(value, StandardCharsets.UTF_8),
                value.replace("'", "'\\''"),
                value.replace("\\", "\\\\").replace("\"", "\\\""));
    }

    /** @param isCut whether the job has printed more before this text, which may then begin within a secret */
    String hideIn(String text, boolean isCut) {
        String hidden = withoutValues(text, isCut);
        for (Pattern secret : List.of(HTTP_CREDENTIAL, ASSIGNMENT, USER_OPTION)) {
            hidden = secret.matcher(hidden).replaceAll("$1" + SecretMasker.HIDDEN);
        }
        return hidden;
    }

    /** All values are found before any is replaced, because they can overlap. */
    private String withoutValues(String text, boolean isCut) {
        BitSet secret = new BitSet();
        for (String value : values) {
            for (int at = text.indexOf(value); at >= 0; at = text.indexOf(value, at + 1)) {
                secret.set(at, at + value.length());
            }
            if (isCut) {
                secret.set(0, lengthOfRest(value, text));
            }
        }
        StringBuilder hidden = new StringBuilder();
        int end = 0;
        for (int start = secret.nextSetBit(0); start >= 0; start = secret.nextSetBit(end)) {
            hidden.append(text, end, start).append(SecretMasker.HIDDEN);
            end = secret.nextClearBit(start);
        }
        return hidden.append(text, end, text.length()).toString();
    }

    /** Returns the length of the longest end of a value with which a text begins. */
    private static int lengthOfRest(String value, String text) {
        int length = Math.min(value.length(), text.length());
        while (!value.regionMatches(value.length() - length, text, 0, length)) {
            length--;
        }
        return length;
    }
}
