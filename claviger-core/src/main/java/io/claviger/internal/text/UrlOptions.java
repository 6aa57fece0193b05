package io.claviger.internal.text;

import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;

/**
 * The options in the query of an address: {@code NAME=VALUE&NAME=VALUE}. {@code %} and {@code +} are decoded as in a
 * URL. Stray characters around a name or a value are removed, unless they are escaped. Immutable. Example:
 *
 * <pre>{@code
 * UrlOptions options = UrlOptions.parse("lease=20s&token=off", "a table", List.of("lease", "token"));
 * options.duration("lease").ifPresent(builder::lease);
 * }</pre>
 *
 * <p>Every invalid option causes an {@link IllegalArgumentException}. Its message is one line that explains how to
 * correct the option.
 */
public final class UrlOptions {
    private static final String PASSWORD_FILE = "password-file";

    /** The values as they stand in the address. */
    private final Map<String, String> values;

    private UrlOptions(Map<String, String> values) {
        this.values = values;
    }

    /** Returns the options of an address without a query. */
    public static UrlOptions none() {
        return new UrlOptions(Map.of());
    }

    /**
     * Parses the query of an address.
     *
     * @param query the part of the address after the question mark
     * @param addressKind the kind of address for error messages, such as {@code a table}
     * @param known the names of the supported options
     * @throws IllegalArgumentException if a name is unknown or duplicate, or has no value
     */
    public static UrlOptions parse(String query, String addressKind, List<String> known) {
        Map<String, String> values = new LinkedHashMap<>();
        for (String pair : query.split("&", -1)) {
            int equals = pair.indexOf('=');
            String name = StrayCharacters.trim(equals < 0 ? pair : pair.substring(0, equals));
            String value = equals < 0 ? "" : pair.substring(equals + 1);
            if (!known.contains(name)) {
                throw new IllegalArgumentException(StrayCharacters.quoted(name) + " is no option of " + addressKind
                        + "; there are " + String.join(", ", known));
            }
            // An empty value is an error. Otherwise a script with an unset variable could turn off encryption, for
            // example.
            if (StrayCharacters.remove(value).isEmpty()) {
                throw new IllegalArgumentException("the option '" + name + "' lacks a value: " + name + "=…");
            }
            decoded(name, value);
            if (values.put(name, value) != null) {
                throw new IllegalArgumentException("the option '" + name + "' is given twice");
            }
        }
        return new UrlOptions(values);
    }

    private static String decoded(String name, String value) {
        try {
            return URLDecoder.decode(value, StandardCharsets.UTF_8);
        } catch (IllegalArgumentException bad) {
            throw new IllegalArgumentException(
                    name + ": " + StrayCharacters.quoted(name.equals(PASSWORD_FILE) ? SecretMasker.HIDDEN : value)
                            + " has a % that is not followed by two hexadecimal digits",
                    bad);
        }
    }

    /** Returns the value of an option; empty if the option is not given. */
    public Optional<String> text(String name) {
        return Optional.ofNullable(values.get(name)).map(value -> decoded(name, StrayCharacters.remove(value)));
    }

    /**
     * Returns the value of an option that specifies where the locks are; empty if the option is not given.
     *
     * @throws IllegalArgumentException if the value has stray characters. Without them it would name other locks
     */
    public Optional<String> exactText(String name) {
        String value = values.getOrDefault(name, "");
        Optional<String> stray = StrayCharacters.describe(value);
        if (stray.isPresent()) {
            throw new IllegalArgumentException(name + ": " + StrayCharacters.quoted(value) + " " + stray.get()
                    + ". Remove that, or escape it as in %20");
        }
        return text(name);
    }

    /**
     * Returns the value of an option as a duration; empty if the option is not given. A number without a unit counts
     * seconds.
     *
     * @throws IllegalArgumentException if the value is not a duration
     */
    public Optional<Duration> duration(String name) {
        return read(name, Durations::parse);
    }

    /**
     * Returns the value of an option as a boolean; empty if the option is not given.
     *
     * @throws IllegalArgumentException if the value is not a boolean
     */
    public Optional<Boolean> flag(String name) {
        return read(name, BooleanParser::parse);
    }

    /**
     * Returns the value of an option as a file; empty if the option is not given.
     *
     * @throws IllegalArgumentException if the value is not a file name, or has a placeholder
     */
    public Optional<Path> file(String name) {
        return read(name, text -> new FilePathParser(System.getenv()).file(text));
    }

    /** Like {@link #file}, for the option {@code password-file}. No message repeats its value. */
    @SuppressWarnings("UnusedException") // The message of the cause has the value.
    public Optional<Path> passwordFile() {
        try {
            return file(PASSWORD_FILE);
        } catch (IllegalArgumentException wrong) {
            throw new IllegalArgumentException(PASSWORD_FILE + " " + FilePathParser.BAD_PASSWORD_FILE);
        }
    }

    private <T> Optional<T> read(String name, Function<String, T> parser) {
        Optional<String> text = text(name);
        try {
            return text.map(parser);
        } catch (IllegalArgumentException wrong) {
            throw new IllegalArgumentException(name + ": " + wrong.getMessage(), wrong);
        }
    }
}
