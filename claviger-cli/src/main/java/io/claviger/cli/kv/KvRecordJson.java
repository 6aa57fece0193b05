package io.claviger.cli.kv;

import com.google.gson.JsonObject;
import io.claviger.cli.output.JsonPrinter;
import io.claviger.kv.Entry;
import io.claviger.kv.Value;
import java.util.Base64;
import org.jspecify.annotations.Nullable;

/** Writes records as JSON. A value that is text is written as text, any other value in Base64. */
public final class KvRecordJson {
    private KvRecordJson() {}

    public static JsonObject entry(Entry entry) {
        String text = text(entry.value());
        JsonObject json = new JsonObject();
        json.addProperty("key", entry.key());
        json.addProperty("version", entry.version());
        json.addProperty("ends_in_seconds", JsonPrinter.seconds(entry.timeLeft().orElse(null)));
        json.addProperty("value", text);
        json.addProperty(
                "value_base64",
                text == null ? Base64.getEncoder().encodeToString(entry.value().asBytes()) : null);
        return json;
    }

    /** Returns the value as text, or null if it is not text. */
    public static @Nullable String text(Value value) {
        try {
            return value.asText();
        } catch (IllegalStateException notText) {
            return null;
        }
    }
}
