package io.claviger.dynamodb.items;

import com.google.gson.Strictness;
import com.google.gson.stream.JsonReader;
import com.google.gson.stream.JsonToken;
import com.google.gson.stream.JsonWriter;
import com.google.gson.stream.MalformedJsonException;
import io.claviger.engine.Bytes;
import io.claviger.engine.EngineLimits;
import io.claviger.internal.text.JsonErrorPosition;
import java.io.IOException;
import java.io.StringReader;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Converts JSON documents to values of a {@link DynamoItem}, and back. */
public final class ItemJsonCodec {
    /** The greatest depth of a document that DynamoDB stores as a map. */
    public static final int MAX_DEPTH = 30;

    /** Longer numbers are not parsed, because the time grows with the square of their length. */
    private static final int MAX_NUMBER_LENGTH = 200;

    private static final int MAX_DIGITS = 38;
    private static final int MIN_EXPONENT = -130;
    private static final int MAX_EXPONENT = 125;

    /**
     * A parsed JSON document.
     *
     * @param value the content
     * @param exact whether DynamoDB can store the value without a loss
     */
    public record ParsedDocument(Object value, boolean exact) {}

    private final JsonReader reader;
    private boolean exact = true;

    private ItemJsonCodec(JsonReader reader) {
        this.reader = reader;
    }

    /**
     * Reads a document.
     *
     * @throws IllegalArgumentException if the text is not one complete JSON document; the message gives the position
     */
    public static ParsedDocument read(String text) {
        JsonReader reader = new JsonReader(new StringReader(text));
        reader.setStrictness(Strictness.STRICT);
        ItemJsonCodec json = new ItemJsonCodec(reader);
        try {
            Object value = json.value(1);
            if (reader.peek() != JsonToken.END_DOCUMENT) {
                throw new MalformedJsonException("more than one document");
            }
            return new ParsedDocument(value, json.exact);
        } catch (IOException | IllegalStateException malformed) {

            throw new IllegalArgumentException("no valid JSON" + JsonErrorPosition.suffix(malformed), malformed);
        }
    }

    private Object value(int depth) throws IOException {
        exact &= depth <= MAX_DEPTH;
        return switch (reader.peek()) {
            case BEGIN_OBJECT -> map(depth);
            case BEGIN_ARRAY -> list(depth);
            case STRING -> text(reader.nextString());
            case NUMBER -> number(reader.nextString());
            case BOOLEAN -> reader.nextBoolean();
            default -> {
                reader.nextNull();
                yield DynamoItem.NULL;
            }
        };
    }

    private DynamoItem map(int depth) throws IOException {
        Map<String, Object> map = new HashMap<>();
        reader.beginObject();
        while (reader.hasNext()) {
            String name = text(reader.nextName());
            boolean isNew = map.put(name, value(depth + 1)) == null;
            exact &= isNew && !name.isEmpty();
        }
        reader.endObject();
        return new DynamoItem(map);
    }

    private List<Object> list(int depth) throws IOException {
        List<Object> list = new ArrayList<>();
        reader.beginArray();
        while (reader.hasNext()) {
            list.add(value(depth + 1));
        }
        reader.endArray();
        return List.copyOf(list);
    }

    private String text(String text) {
        exact &= EngineLimits.isWellFormed(text, Integer.MAX_VALUE);
        return text;
    }

    /** Returns the number, or its text if DynamoDB has no such number. */
    private Object number(String literal) {
        if (literal.length() <= MAX_NUMBER_LENGTH) {
            try {
                BigDecimal number = new BigDecimal(literal).stripTrailingZeros();
                long exponent = (long) number.precision() - number.scale() - 1;
                if (number.signum() == 0
                        || (number.precision() <= MAX_DIGITS && exponent >= MIN_EXPONENT && exponent <= MAX_EXPONENT)) {
                    return number;
                }
            } catch (ArithmeticException | NumberFormatException tooLarge) {
                return inexact(literal);
            }
        }
        return inexact(literal);
    }

    private String inexact(String literal) {
        exact = false;
        return literal;
    }

    /** Writes a value with sorted names, and bytes in base64. */
    public static String write(Object value) {
        StringWriter text = new StringWriter();
        try (JsonWriter writer = new JsonWriter(text)) {
            write(value, writer);
        } catch (IOException impossible) {
            throw new UncheckedIOException(impossible);
        }
        return text.toString();
    }

    private static void write(Object value, JsonWriter writer) throws IOException {
        if (value instanceof DynamoItem map) {
            writer.beginObject();
            for (Map.Entry<String, Object> member : new TreeMap<>(map.attributes()).entrySet()) {
                write(member.getValue(), writer.name(member.getKey()));
            }
            writer.endObject();
        } else if (value instanceof List<?> list) {
            writer.beginArray();
            for (Object item : list) {
                write(item, writer);
            }
            writer.endArray();
        } else if (value instanceof BigDecimal number) {
            writer.jsonValue(number.toPlainString());
        } else if (value instanceof String text) {
            writer.value(text);
        } else if (value instanceof Boolean flag) {
            writer.value(flag);
        } else if (value instanceof Bytes bytes) {
            writer.value(Base64.getEncoder().encodeToString(bytes.toArray()));
        } else {
            writer.nullValue();
        }
    }
}
