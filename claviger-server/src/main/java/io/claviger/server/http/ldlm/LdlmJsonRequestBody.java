package io.claviger.server.http.ldlm;

import com.google.gson.Strictness;
import com.google.gson.stream.JsonReader;
import com.google.gson.stream.JsonToken;
import io.claviger.server.http.route.InvalidRequestException;
import io.claviger.server.http.route.StrictJsonSyntax;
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
final class LdlmJsonRequestBody {
    private final Set<LdlmJsonField> known;
    private final Map<LdlmJsonField, String> texts = new EnumMap<>(LdlmJsonField.class);
    private final Map<LdlmJsonField, Integer> numbers = new EnumMap<>(LdlmJsonField.class);

    private LdlmJsonRequestBody(Set<LdlmJsonField> known) {
        this.known = known;
    }

    /**
     * Parses a body.
     *
     * @param known the fields to read
     * @throws InvalidRequestException if the body violates these rules; the message is for the client
     */
    static LdlmJsonRequestBody read(byte[] utf8, Set<LdlmJsonField> known) throws InvalidRequestException {
        LdlmJsonRequestBody body = new LdlmJsonRequestBody(known);
        String text =
                StrictJsonSyntax.decode(utf8).orElseThrow(() -> new InvalidRequestException("the body is not UTF-8"));
        if (!text.isBlank()) {
            JsonReader reader = new JsonReader(new StringReader(text));
            reader.setStrictness(Strictness.STRICT);
            try {
                body.readAll(reader);
            } catch (IOException | IllegalStateException broken) {
                throw new InvalidRequestException(StrictJsonSyntax.describe(broken));
            }
        }
        return body;
    }

    /** Returns the text of a field; empty if it is absent. */
    String text(LdlmJsonField field) {
        return texts.getOrDefault(field, "");
    }

    /** Returns the number in a field; null if it is absent. */
    @Nullable
    Integer number(LdlmJsonField field) {
        return numbers.get(field);
    }

    private void readAll(JsonReader reader) throws IOException, InvalidRequestException {
        if (reader.peek() != JsonToken.BEGIN_OBJECT) {
            throw new InvalidRequestException("the body must be a JSON object");
        }
        reader.beginObject();
        while (reader.hasNext()) {
            String name = reader.nextName();
            LdlmJsonField field = field(name);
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

    private @Nullable LdlmJsonField field(String name) {
        for (LdlmJsonField field : known) {
            if (field.hasName(name)) {
                return field;
            }
        }
        return null;
    }

    private void readField(JsonReader reader, LdlmJsonField field) throws IOException, InvalidRequestException {
        if (texts.containsKey(field) || numbers.containsKey(field)) {
            throw new InvalidRequestException(field + " is there twice");
        }
        JsonToken token = reader.peek();
        if (field.isNumber() && (token == JsonToken.NUMBER || token == JsonToken.STRING)) {
            numbers.put(field, int32(field, reader.nextString()));
        } else if (!field.isNumber() && token == JsonToken.STRING) {
            texts.put(field, wellFormed(field, reader.nextString()));
        } else {
            throw new InvalidRequestException(field + " must be a " + (field.isNumber() ? "number" : "string"));
        }
    }

    private static int int32(LdlmJsonField field, String literal) throws InvalidRequestException {
        try {
            return StrictJsonSyntax.number(literal)
                    .orElseThrow(ArithmeticException::new)
                    .intValueExact();
        } catch (ArithmeticException outOfRange) {
            throw new InvalidRequestException(field + " must be a whole number from -2147483648 to 2147483647");
        }
    }

    /** Rejects text with half a surrogate pair, which an escape sequence can contain. */
    private static String wellFormed(LdlmJsonField field, String text) throws InvalidRequestException {
        if (!StandardCharsets.UTF_8.newEncoder().canEncode(text)) {
            throw new InvalidRequestException(field + " has an unpaired surrogate");
        }
        return text;
    }
}
