package io.claviger.internal.text;

import java.net.URLDecoder;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.StringJoiner;

/**
 * The fields of a record that Claviger's own clients write, as {@code application/x-www-form-urlencoded} text. Every
 * language has a parser for that. The first field is the number of the format.
 */
public final class UrlEncodedFields {
    private static final String FORMAT = "format";

    private final Map<String, List<String>> fields = new LinkedHashMap<>();

    private UrlEncodedFields() {}

    /** Returns fields that have only the number of their format so far. */
    public static UrlEncodedFields ofFormat(int format) {
        return new UrlEncodedFields().add(FORMAT, format);
    }

    /**
     * Reads fields.
     *
     * @throws IllegalArgumentException if the bytes are malformed or have another format
     */
    public static UrlEncodedFields read(byte[] bytes, int format) {
        UrlEncodedFields read = new UrlEncodedFields();
        for (String field : new String(bytes, StandardCharsets.UTF_8).split("&", -1)) {
            int equals = field.indexOf('=');
            if (equals < 0) {
                throw new IllegalArgumentException("a field has no value");
            }
            read.add(
                    field.substring(0, equals), URLDecoder.decode(field.substring(equals + 1), StandardCharsets.UTF_8));
        }
        if (read.number(FORMAT) != format) {
            throw new IllegalArgumentException("the format is not " + format);
        }
        return read;
    }

    /** Adds a value. A field can have several. */
    public UrlEncodedFields add(String name, Object value) {
        fields.computeIfAbsent(name, first -> new ArrayList<>()).add(value.toString());
        return this;
    }

    /** Returns all values of a field. */
    public List<String> all(String name) {
        return fields.getOrDefault(name, List.of());
    }

    /** Returns the first value of a field. */
    public Optional<String> optional(String name) {
        return all(name).stream().findFirst();
    }

    /**
     * Returns the first value of a field.
     *
     * @throws IllegalArgumentException if the field is missing
     */
    public String text(String name) {
        return optional(name).orElseThrow(() -> new IllegalArgumentException("the field " + name + " is missing"));
    }

    /**
     * Returns the first value of a field as a number.
     *
     * @throws IllegalArgumentException if the field is missing or is not a number
     */
    public long number(String name) {
        return Long.parseLong(text(name));
    }

    /** Returns the fields as they are stored. */
    public String encoded() {
        StringJoiner text = new StringJoiner("&");
        fields.forEach((name, values) ->
                values.forEach(value -> text.add(name + "=" + URLEncoder.encode(value, StandardCharsets.UTF_8))));
        return text.toString();
    }
}
