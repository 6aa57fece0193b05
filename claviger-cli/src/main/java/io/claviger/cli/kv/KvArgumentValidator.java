package io.claviger.cli.kv;

import com.google.gson.Strictness;
import com.google.gson.stream.JsonReader;
import com.google.gson.stream.JsonToken;
import io.claviger.cli.options.ArgumentEncoding;
import io.claviger.cli.options.BadOptionException;
import io.claviger.engine.EngineLimits;
import io.claviger.internal.text.JsonErrorPosition;
import io.claviger.kv.KeyValueStore;
import io.claviger.kv.Value;
import java.io.IOException;
import java.io.InputStream;
import java.io.StringReader;
import java.nio.charset.StandardCharsets;

/** Checks the arguments of the key-value commands. */
public final class KvArgumentValidator {
    private static final String STANDARD_INPUT = "-";

    private KvArgumentValidator() {}

    public static String key(String key) {
        if (key.isEmpty()) {
            throw new BadOptionException("the key is empty");
        }
        return representable("key", key, KeyValueStore.MAX_KEY_LENGTH);
    }

    public static String prefix(String prefix) {
        return representable("prefix", prefix, KeyValueStore.MAX_KEY_LENGTH);
    }

    private static String representable(String what, String text, int maxLength) {
        ArgumentEncoding.check(what, text);
        if (!EngineLimits.isWellFormed(text, maxLength)) {
            throw new BadOptionException(
                    "the " + what + " has " + text.length() + " characters. The limit is " + maxLength);
        }
        return text;
    }

    /**
     * Returns the value that an argument stands for: the argument's own text, or standard input for a hyphen. Reads
     * standard input only then.
     */
    static Value value(String argument, Value.Form form, InputStream in) {
        byte[] bytes;
        if (argument.equals(STANDARD_INPUT)) {
            try {
                bytes = in.readNBytes(KeyValueStore.MAX_VALUE_BYTES + 1);
            } catch (IOException e) {
                throw new BadOptionException("standard input cannot be read: " + e.getMessage());
            }
        } else {
            bytes = representable("value", argument, Integer.MAX_VALUE).getBytes(StandardCharsets.UTF_8);
        }
        if (bytes.length > KeyValueStore.MAX_VALUE_BYTES) {
            throw new BadOptionException(
                    "the value is too long. The limit is " + KeyValueStore.MAX_VALUE_BYTES + " bytes");
        }
        return inForm(form, Value.bytes(bytes));
    }

    private static Value inForm(Value.Form form, Value bytes) {
        try {
            return switch (form) {
                case BYTES -> bytes;
                case TEXT -> Value.text(bytes.asText());
                case JSON -> Value.json(checkedJson(bytes.asText()));
            };
        } catch (IllegalStateException | IllegalArgumentException e) {
            throw new BadOptionException("the value is not " + (form == Value.Form.JSON ? "a JSON document" : "text")
                    + ": " + e.getMessage());
        }
    }

    /** Returns the text if it is one complete JSON document. */
    private static String checkedJson(String text) {
        JsonReader reader = new JsonReader(new StringReader(text));
        reader.setStrictness(Strictness.STRICT);
        try {
            reader.skipValue();
            if (reader.peek() == JsonToken.END_DOCUMENT) {
                return text;
            }
        } catch (IOException | IllegalStateException invalid) {

            throw new IllegalArgumentException("error" + JsonErrorPosition.suffix(invalid), invalid);
        }
        throw new IllegalArgumentException("more than one document");
    }
}
