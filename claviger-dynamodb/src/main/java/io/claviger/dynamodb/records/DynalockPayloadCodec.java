package io.claviger.dynamodb.records;

import io.claviger.dynamodb.items.DynamoItem;
import io.claviger.dynamodb.items.ItemJsonCodec;
import io.claviger.engine.Bytes;
import io.claviger.kv.Value;
import java.math.BigDecimal;
import java.util.Base64;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Converts values to dynalock's {@code payload} attribute, and back.
 *
 * <p><b>Writing.</b> The attribute {@code form} keeps the type of the value.
 *
 * <ul>
 *   <li>Bytes become an S in base64, as with dynalock's {@code WriteWithBytes}. More than {@link #MAX_BASE64_BYTES}
 *       bytes become a B, since an item has at most 400 KB.
 *   <li>Text becomes an S.
 *   <li>A JSON object becomes an M, like dynalock's structs, if DynamoDB can store it: numbers of up to 38 digits, no
 *       empty name, at most {@link ItemJsonCodec#MAX_DEPTH} levels. It is read back without white space, with sorted names, and with
 *       numbers in plain digits.
 *   <li>Any other JSON document becomes an S.
 * </ul>
 *
 * <p><b>Reading</b> records of other clients, which have no {@code form}:
 *
 * <ul>
 *   <li>An S is read as bytes if it is base64, as with dynalock's {@code BytesValue}, and else as text.
 *   <li>A B is read as bytes. A missing payload is read as zero bytes.
 *   <li>M, L, N, sets, BOOL and NULL are read as JSON. A B within them becomes a text in base64.
 * </ul>
 */
public final class DynalockPayloadCodec {
    /** The greatest number of bytes that are written in base64. */
    static final int MAX_BASE64_BYTES = 290_000;

    private DynalockPayloadCodec() {}

    static String form(Value value) {
        return name(value.form());
    }

    /**
     * Converts a value to the attribute {@code payload}.
     *
     * @throws IllegalArgumentException if the value has the form JSON but is no JSON document
     */
    static Object encode(Value value) {
        return switch (value.form()) {
            case TEXT -> value.asText();
            case JSON -> document(value.asText());
            case BYTES ->
                value.length() <= MAX_BASE64_BYTES
                        ? Base64.getEncoder().encodeToString(value.asBytes())
                        : Bytes.copyOf(value.asBytes());
        };
    }

    private static Object document(String text) {
        ItemJsonCodec.ParsedDocument document = ItemJsonCodec.read(text);
        return document.exact() && document.value() instanceof DynamoItem map ? map : text;
    }

    /**
     * Reads a payload.
     *
     * @param form the type that a Claviger client wrote; empty = another client wrote the record
     */
    static Value decode(@Nullable Object payload, String form) {
        if (payload instanceof String text) {
            return ofText(text, form);
        } else if (payload instanceof Bytes bytes) {
            return Value.bytes(bytes.toArray());
        } else if (payload == null || payload == DynamoItem.OTHER) {
            return Value.bytes(new byte[0]);
        }
        return Value.json(ItemJsonCodec.write(payload));
    }

    private static Value ofText(String text, String form) {
        if (form.equals(name(Value.Form.TEXT))) {
            return Value.text(text);
        } else if (form.equals(name(Value.Form.JSON))) {
            return Value.json(text);
        }
        return base64(text).map(Value::bytes).orElseGet(() -> Value.text(text));
    }

    private static String name(Value.Form form) {
        return form.name().toLowerCase(Locale.ROOT);
    }

    /** Reads bytes as dynalock's {@code BytesValue}. */
    public static Optional<byte[]> bytes(Object payload) {
        if (payload instanceof String text) {
            return base64(text);
        } else if (payload instanceof Bytes raw) {
            return Optional.of(raw.toArray());
        } else if (payload instanceof List<?> list && list.stream().allMatch(each -> each instanceof BigDecimal)) {
            byte[] bytes = new byte[list.size()];
            for (int i = 0; i < bytes.length; i++) {
                bytes[i] = ((BigDecimal) list.get(i)).byteValue();
            }
            return Optional.of(bytes);
        }
        return Optional.empty();
    }

    /** Decodes base64 as dynalock does: the padding is required. */
    static Optional<byte[]> base64(String text) {
        if (text.length() % 4 != 0) {
            return Optional.empty();
        }
        try {
            return Optional.of(Base64.getDecoder().decode(text));
        } catch (IllegalArgumentException plain) {
            return Optional.empty();
        }
    }
}
