package io.claviger.lab;

import java.util.HashMap;
import java.util.Map;

/** The {@code name=value} arguments of a program. Each is read once. Arguments that are never read are an error. */
public final class NameValueArguments {
    private final Map<String, String> given = new HashMap<>();

    /**
     * Stores the arguments.
     *
     * @throws IllegalArgumentException if an argument does not have the form {@code name=value}
     */
    public NameValueArguments(String... words) {
        for (String word : words) {
            int equals = word.indexOf('=');
            if (equals < 1) {
                throw new IllegalArgumentException("not name=value: " + word);
            }
            given.put(word.substring(0, equals), word.substring(equals + 1));
        }
    }

    public String text(String name, String defaultValue) {
        String value = given.remove(name);
        return value == null ? defaultValue : value;
    }

    /**
     * Reads a required text.
     *
     * @throws IllegalArgumentException if it is missing
     */
    public String text(String name) {
        String value = given.remove(name);
        if (value == null) {
            throw new IllegalArgumentException("missing: " + name + "=");
        }
        return value;
    }

    /**
     * Reads a whole number.
     *
     * @throws IllegalArgumentException if it is not a number or out of range
     */
    public long number(String name, long defaultValue, long min, long max) {
        String value = given.remove(name);
        return value == null ? defaultValue : parse(name, value, min, max);
    }

    /**
     * Called after all arguments were read.
     *
     * @throws IllegalArgumentException if there are unknown arguments
     */
    public void finish() {
        if (!given.isEmpty()) {
            throw new IllegalArgumentException("unknown: " + given.keySet());
        }
    }

    private static long parse(String name, String value, long min, long max) {
        try {
            long number = Long.parseLong(value);
            if (number >= min && number <= max) {
                return number;
            }
        } catch (NumberFormatException notANumber) {
            // The message below also fits a text that is not a number.
        }
        throw new IllegalArgumentException(name + " is a number from " + min + " to " + max + ", not '" + value + "'");
    }
}
