package io.claviger.server.http.locks;

import com.google.gson.Strictness;
import com.google.gson.stream.JsonReader;
import com.google.gson.stream.JsonToken;
import io.claviger.engine.EngineLimits;
import io.claviger.server.http.route.StrictJsonSyntax;
import java.io.IOException;
import java.io.StringReader;
import java.math.BigDecimal;
import java.math.RoundingMode;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiConsumer;
import org.eclipse.jetty.util.UrlEncoded;
import org.jspecify.annotations.Nullable;

/**
 * The fields of a JSON body or the parameters of a query, in the API for locks and records. Nothing is ignored: a lock
 * with a misspelt time to live would end too early. Every method throws a {@link InvalidRequestException} that names the field.
 */
final class RequestFields {
    private static final int MAX_SHOWN = 64;
    private static final int NANO_DIGITS = 9;

    /** The smallest number of seconds that is not 0. */
    private static final BigDecimal NANOSECOND = BigDecimal.ONE.movePointLeft(NANO_DIGITS);

    private final List<String> known;
    private final String kind;
    private final Map<String, Value> values = new HashMap<>();

    /** @param type the type in JSON; null for a parameter, which has none */
    private record Value(@Nullable JsonToken type, String text) {}

    private RequestFields(List<String> known, String kind) {
        this.known = known;
        this.kind = kind;
    }

    /** Reads a JSON object. An empty body has no fields, and null means absent. */
    static RequestFields ofJson(byte[] utf8, List<String> known) {
        RequestFields fields = new RequestFields(known, "field");
        String text = StrictJsonSyntax.decode(utf8)
                .orElseThrow(() -> ApiErrorCode.INVALID_JSON.exception("the body is not UTF-8"));
        if (text.startsWith("\uFEFF")) {
            throw ApiErrorCode.INVALID_JSON.exception(
                    "the body starts with a byte order mark. Save it as UTF-8 without one");
        }
        if (!text.isBlank()) {
            JsonReader reader = new JsonReader(new StringReader(text));
            reader.setStrictness(Strictness.STRICT);
            try {
                fields.readObject(reader);
            } catch (IOException | IllegalStateException broken) {
                throw ApiErrorCode.INVALID_JSON.exception(StrictJsonSyntax.describe(broken));
            }
        }
        return fields;
    }

    /** Reads the query of a URL; null if it has none. */
    static RequestFields ofQuery(@Nullable String query, List<String> known) {
        RequestFields fields = new RequestFields(known, "parameter");
        if (query != null) {
            decode(query, "the query", (name, value) -> fields.add(name, new Value(null, value)));
        }
        return fields;
    }

    /** Passes to a consumer the pairs of a text such as {@code a=1&b=2}. */
    static void decode(String encoded, String what, BiConsumer<String, String> pairs) {
        try {
            // Jetty substitutes this character for bytes that are not UTF-8.
            if (encoded.indexOf('\uFFFD') >= 0) {
                throw new IllegalArgumentException("not UTF-8");
            }
            UrlEncoded.decodeTo(encoded, pairs, StandardCharsets.UTF_8);
        } catch (IllegalArgumentException malformed) {
            throw ApiErrorCode.MALFORMED_REQUEST.exception(what + " is not percent-encoded UTF-8. Write % as %25");
        }
    }

    private void readObject(JsonReader reader) throws IOException {
        if (reader.peek() != JsonToken.BEGIN_OBJECT) {
            throw ApiErrorCode.INVALID_JSON.exception("the body must be a JSON object");
        }
        reader.beginObject();
        while (reader.hasNext()) {
            String name = reader.nextName();
            JsonToken type = reader.peek();
            if (type == JsonToken.STRING || type == JsonToken.NUMBER) {
                add(name, new Value(type, reader.nextString()));
            } else {
                add(name, new Value(type, ""));
                reader.skipValue();
            }
        }
        reader.endObject();
        if (reader.peek() != JsonToken.END_DOCUMENT) {
            throw new IOException("more than one object");
        }
    }

    private void add(String name, Value value) {
        if (!known.contains(name)) {
            String shown = name.codePoints()
                    .limit(MAX_SHOWN)
                    .collect(StringBuilder::new, StringBuilder::appendCodePoint, StringBuilder::append)
                    .toString();
            String allowed = known.isEmpty() ? "This call takes none" : "Use: " + String.join(", ", known);
            throw ApiErrorCode.UNKNOWN_FIELD.fieldException(shown, "unknown " + kind + " '" + shown + "'. " + allowed);
        }
        if (values.put(name, value) != null) {
            throw ApiErrorCode.DUPLICATE_FIELD.fieldException(name, name + " is given twice. Give it once");
        }
    }

    boolean has(String field) {
        Value value = values.get(field);
        return value != null && value.type() != JsonToken.NULL;
    }

    /** Returns a text that must be there, and must not be empty. */
    String required(String field, int maxLength) {
        if (!has(field)) {
            throw ApiErrorCode.MISSING_FIELD.fieldException(field, "the " + kind + " " + field + " is missing");
        }
        String text = text(field, maxLength);
        if (text.isEmpty()) {
            throw ApiErrorCode.INVALID_VALUE.fieldException(field, field + " must not be empty");
        }
        return text;
    }

    /** Returns a text; empty if it is absent. */
    String text(String field, int maxLength) {
        String text = find(field, JsonToken.STRING, "a string").orElse("");
        if (text.length() > maxLength) {
            throw ApiErrorCode.INVALID_VALUE.fieldException(
                    field, field + " is longer than " + maxLength + " characters");
        }
        if (!EngineLimits.isWellFormed(text, maxLength)) {
            throw ApiErrorCode.INVALID_VALUE.fieldException(
                    field, field + " has an unpaired surrogate. Send well-formed Unicode");
        }
        return text;
    }

    /** Returns one of some words; empty if the field is absent. */
    Optional<String> choice(String field, String... words) {
        Optional<String> word = find(field, JsonToken.STRING, "a string");
        if (word.isPresent() && !List.of(words).contains(word.get())) {
            throw ApiErrorCode.INVALID_VALUE.fieldException(field, field + " must be " + String.join(" or ", words));
        }
        return word;
    }

    /** Returns a whole number from 1; 1 if it is absent. */
    int count(String field, int max) {
        String range = "a whole number from 1 to " + max;
        BigDecimal number = number(field, 1, max, range).orElse(BigDecimal.ONE);
        if (number.stripTrailingZeros().scale() > 0) {
            throw ApiErrorCode.INVALID_VALUE.fieldException(field, field + " must be " + range);
        }
        return number.intValue();
    }

    /** Returns a number of seconds as nanoseconds, rounded up. */
    long nanos(String field, long minSeconds, long maxSeconds, long defaultSeconds) {
        String range = "a number of seconds from " + minSeconds + " to " + maxSeconds;
        BigDecimal seconds = number(field, minSeconds, maxSeconds, range).orElse(BigDecimal.valueOf(defaultSeconds));
        // Rounding takes time in proportion to the exponent, which can be a billion.
        return seconds.signum() == 0
                ? 0
                : seconds.max(NANOSECOND)
                        .movePointRight(NANO_DIGITS)
                        .setScale(0, RoundingMode.UP)
                        .longValueExact();
    }

    private Optional<BigDecimal> number(String field, long min, long max, String range) {
        return find(field, JsonToken.NUMBER, range + ", without quotes")
                .map(text -> StrictJsonSyntax.number(text)
                        .filter(number -> number.compareTo(BigDecimal.valueOf(min)) >= 0
                                && number.compareTo(BigDecimal.valueOf(max)) <= 0)
                        .orElseThrow(
                                () -> ApiErrorCode.INVALID_VALUE.fieldException(field, field + " must be " + range)));
    }

    private Optional<String> find(String field, JsonToken type, String expected) {
        Value value = values.get(field);
        if (value == null || value.type() == JsonToken.NULL) {
            return Optional.empty();
        }
        if (value.type() != null && value.type() != type) {
            throw ApiErrorCode.WRONG_TYPE.fieldException(field, field + " must be " + expected);
        }
        return Optional.of(value.text());
    }
}
