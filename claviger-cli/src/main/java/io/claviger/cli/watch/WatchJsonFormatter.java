package io.claviger.cli.watch;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import io.claviger.Holder;
import io.claviger.LockChange;
import io.claviger.cli.kv.KvRecordJson;
import io.claviger.cli.output.JsonPrinter;
import io.claviger.kv.RecordChange;
import java.time.Instant;
import java.util.Locale;

/** Writes the events of a watch as JSON. */
final class WatchJsonFormatter {
    private WatchJsonFormatter() {}

    static JsonObject of(LockChange change) {
        return switch (change) {
            case LockChange.Granted granted -> addHolder(event("granted"), granted.name(), granted.holder());
            case LockChange.Ended end -> {
                JsonObject json = addHolder(event("ended"), end.name(), end.holder());
                json.addProperty("cause", end.cause().name().toLowerCase(Locale.ROOT));
                json.addProperty("held_seconds", JsonPrinter.seconds(end.held()));
                json.addProperty("free", end.free());
                yield json;
            }
            case LockChange.Snapshot(var locks) -> {
                JsonArray all = new JsonArray();
                locks.forEach((name, holders) ->
                        holders.forEach(holder -> all.add(addHolder(new JsonObject(), name, holder))));
                yield snapshot("holders", all);
            }
        };
    }

    static JsonObject of(RecordChange change) {
        return switch (change) {
            case RecordChange.Put(var entry) -> {
                JsonObject json = event("put");
                json.asMap().putAll(KvRecordJson.entry(entry).asMap());
                yield json;
            }
            case RecordChange.Removed removed -> {
                JsonObject json = event("removed");
                json.addProperty("key", removed.key());
                json.addProperty("cause", removed.expired() ? "expired" : "deleted");
                yield json;
            }
            case RecordChange.Snapshot(var entries) -> {
                JsonArray all = new JsonArray();
                entries.forEach(entry -> all.add(KvRecordJson.entry(entry)));
                yield snapshot("records", all);
            }
        };
    }

    private static JsonObject snapshot(String field, JsonArray all) {
        JsonObject json = event("snapshot");
        json.add(field, all);
        return json;
    }

    private static JsonObject event(String type) {
        JsonObject json = new JsonObject();
        json.addProperty(
                "time", Instant.ofEpochMilli(System.currentTimeMillis()).toString());
        json.addProperty("type", type);
        return json;
    }

    private static JsonObject addHolder(JsonObject json, String name, Holder holder) {
        json.addProperty("name", name);
        json.addProperty(
                "token", holder.hasToken() ? Long.valueOf(holder.token().value()) : null);
        json.addProperty("permits", holder.permits());
        json.addProperty("label", holder.label());
        json.addProperty("actor", holder.actor().orElse(null));
        return json;
    }
}
