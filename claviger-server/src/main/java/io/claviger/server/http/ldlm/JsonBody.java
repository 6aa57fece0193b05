package io.claviger.server.http.ldlm;

import com.google.gson.Strictness;
import com.google.gson.stream.JsonReader;
import com.google.gson.stream.JsonToken;
import io.claviger.server.http.route.BadBodyException;
import io.claviger.server.http.route.JsonSyntax;
import java.io.IOException;
import java.io.StringReader;
import java.nio.charset.StandardCharsets;
import java.util.EnumMap;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The body of a request. Follows Protobuf's rules for JSON, as LDLM's gateway does: the body is an object or empty.
 * Each field may appear once, under either of its names, and null means absent. Numbers are integers and may be in
 * quotes. Unknown fields are ignored. Protobuf's own {@code JsonFormat} is not used, because it accepts duplicates.
 */
final class JsonBody {
    private final Set<Field> known;
    private final Map<Field, String> texts = new EnumMap<>(Field.class);
    private final Map<Field, Integer> numbers = new EnumMap<>(Field.class);

    private JsonBody(Set<Field> known) {
        this.known = known;
    }

    /**
     * Parses a body.
     *
     * @param known the fields to read
     * @throws BadBodyException if the body violates these rules; the message is for the client
     */
    static JsonBody read(byte[] utf8, Set<Field> known) throws BadBodyException {
        JsonBody body = new JsonBody(known);
        String text = JsonSyntax.decode(utf8).orElseThrow(() -> new BadBodyException("the body is not UTF-8"));
        if (!text.isBlank()) {
            JsonReader reader = new JsonReader(new StringReader(text));
            reader.setStrictness(Strictness.STRICT);
            try {
                body.readAll(reader);
            } catch (IOException | IllegalStateException broken) {
                throw new BadBodyException(JsonSyntax.describe(broken));
            }
        }
        return body;
    }

    /** Returns the text of a field; empty if it is absent. */
    String text(Field field) {
        return texts.getOrDefault(field, "");
    }

    /** Returns the number in a field; null if it is absent. */
    @Nullable
    Integer number(Field field) {
        return numbers.get(field);
    }

    private void readAll(JsonReader reader) throws IOException, BadBodyException {
        if (reader.peek() != JsonToken.BEGIN_OBJECT) {
            throw new BadBodyException("the body must be a JSON object");
        }
        reader.beginObject();
        while (reader.hasNext()) {
            String name = reader.nextName();
            Field field = field(name);
            if (field == null || reader.peek() == JsonToken.NULL) {
                reader.skipValue();
            } else {
                readField(reader, field);
            }
        }
        reader.endObject();
        if (reader.peek() != JsonToken.END_DOCUMENT) {
            throw new IOException("more than one object");
        }
    }

    private @Nullable Field field(String name) {
        for (Field field : known) {
            if (field.isCalled(name)) {
                return field;
            }
        }
        return null;
    }

    private void readField(JsonReader reader, Field field) throws IOException, BadBodyException {
        if (texts.containsKey(field) || numbers.containsKey(field)) {
            throw new BadBodyException(field + " is there twice");
        }
        JsonToken token = reader.peek();
        if (field.isNumber() && (token == JsonToken.NUMBER || token == JsonToken.STRING)) {
            numbers.put(field, int32(field, reader.nextString()));
        } else if (!field.isNumber() && token == JsonToken.STRING) {
            texts.put(field, wellFormed(field, reader.nextString()));
        } else {
            throw new BadBodyException(field + " must be a " + (field.isNumber() ? "number" : "string"));
        }
    }

    private static int int32(Field field, String spelled) throws BadBodyException {
        try {
            return JsonSyntax.number(spelled)
                    .orElseThrow(ArithmeticException::new)
                    .intValueExact();
        } catch (ArithmeticException outOfRange) {
            throw new BadBodyException(field + " must be a whole number from -2147483648 to 2147483647");
        }
    }

    /** Rejects text with half a surrogate pair, which an escape sequence can contain. */
    private static String wellFormed(Field field, String text) throws BadBodyException {
        if (!StandardCharsets.UTF_8.newEncoder().canEncode(text)) {
            throw new BadBodyException(field + " has an unpaired surrogate");
        }
        return text;
    }
}
