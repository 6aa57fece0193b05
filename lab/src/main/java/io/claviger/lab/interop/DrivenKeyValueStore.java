package io.claviger.lab.interop;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.kv.Entry;
import io.claviger.kv.KeyValueStore;
import io.claviger.kv.PutOptions;
import io.claviger.kv.Value;
import java.util.Base64;
import java.util.Optional;

/** A {@link KeyValueStore} that {@link DynamoDriver} controls. Thread-safe. */
final class DrivenKeyValueStore {
    private final LockClient client;
    private final KeyValueStore store;

    DrivenKeyValueStore(LockClient client) {
        this.client = client;
        this.store = client.keyValues();
    }

    JsonObject run(String operation, DriverRequest request) throws InterruptedException {
        switch (operation) {
            case "kv_put" -> {
                return describe(store.put(request.text("key"), value(request), options(request)));
            }
            case "kv_cas" -> {
                long expected = Long.parseLong(request.text("expected"));
                return describe(store.atomicPut(request.text("key"), value(request), expected, options(request)));
            }
            case "kv_get" -> {
                return describe(store.get(request.text("key")));
            }
            case "kv_delete" -> {
                return deleted(store.delete(request.text("key")));
            }
            case "kv_cas_delete" -> {
                return deleted(store.atomicDelete(request.text("key"), Long.parseLong(request.text("expected"))));
            }
            case "kv_list" -> {
                JsonArray list = new JsonArray();
                store.entries(request.text("prefix")).forEach(entry -> list.add(describe(entry)));
                JsonObject response = new JsonObject();
                response.add("list", list);
                return response;
            }
            case "kv_put_locked" -> {
                try (Lease lease = client.lock(request.text("name")).acquire()) {
                    return describe(store.ifHolding(lease).put(request.text("key"), value(request), options(request)));
                }
            }
            default -> throw new IllegalArgumentException("cannot " + operation);
        }
    }

    private static Value value(DriverRequest request) {
        return request.findText("json")
                .map(Value::json)
                .or(() -> request.findText("text").map(Value::text))
                .orElseGet(() -> Value.bytes(Base64.getDecoder().decode(request.text("bytes"))));
    }

    private static PutOptions options(DriverRequest request) {
        return request.seconds("ttl").map(PutOptions::timeToLive).orElse(PutOptions.DEFAULT);
    }

    private static JsonObject deleted(boolean deleted) {
        JsonObject response = new JsonObject();
        response.addProperty("deleted", deleted);
        return response;
    }

    private static JsonObject describe(Optional<Entry> entry) {
        JsonObject response = entry.map(DrivenKeyValueStore::describe).orElseGet(JsonObject::new);
        response.addProperty("found", entry.isPresent());
        return response;
    }

    private static JsonObject describe(Entry entry) {
        JsonObject response = new JsonObject();
        response.addProperty("key", entry.key());
        response.addProperty("version", entry.version());
        response.addProperty("form", entry.value().form().name());
        response.addProperty("ends", entry.timeLeft().isPresent());
        if (entry.value().form() == Value.Form.BYTES) {
            response.addProperty(
                    "bytes", Base64.getEncoder().encodeToString(entry.value().asBytes()));
        } else {
            response.addProperty("text", entry.value().asText());
        }
        return response;
    }
}
