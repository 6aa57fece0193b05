package io.claviger.lab.interop;

import static io.claviger.dynamodb.Dynalock.writeWithAttributeValue;
import static io.claviger.dynamodb.Dynalock.writeWithBytes;
import static io.claviger.dynamodb.Dynalock.writeWithNoExpires;
import static io.claviger.dynamodb.Dynalock.writeWithPreviousKV;
import static io.claviger.dynamodb.Dynalock.writeWithTTL;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import io.claviger.dynamodb.Dynalock;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * A {@link Dynalock} client that {@link DynamoDriver} controls. It stores records and locks under the names that the test suite gives them.
 * Thread-safe.
 */
final class DrivenDynalock implements DynamoDriver.DrivenClient {
    private final Dynalock store;
    private final DrivenDynalockLockers lockers;
    private final DrivenKeyValueStore records;
    private final Map<String, Dynalock.KVPair> kept = new ConcurrentHashMap<>();

    private DrivenDynalock(Dynalock store) {
        this.store = store;
        this.lockers = new DrivenDynalockLockers(store);
        this.records = new DrivenKeyValueStore(store.client());
    }

    static DrivenDynalock open(DriverRequest request) {
        return new DrivenDynalock(Dynalock.newWithDefaults(request.text("table"), request.text("partition")));
    }

    @Override
    public JsonObject run(String operation, DriverRequest request) throws InterruptedException, IOException {
        if (operation.startsWith("kv_")) {
            return records.run(operation, request);
        }
        JsonObject response = new JsonObject();
        switch (operation) {
            case "put" -> store.put(request.text("key"), options(request));
            case "get" -> {
                return keep(request, store.get(request.text("key")));
            }
            case "exists" -> response.addProperty("exists", store.exists(request.text("key")));
            case "list" -> response.add("list", list(request.text("prefix")));
            case "delete" -> store.delete(request.text("key"));
            case "atomic_put" -> {
                return keep(request, store.atomicPut(request.text("key"), options(request)));
            }
            case "atomic_delete" -> store.atomicDelete(request.text("key"), previous(request));
            default -> {
                return lockers.run(operation, request);
            }
        }
        return response;
    }

    private Dynalock.WriteOption[] options(DriverRequest request) {
        List<Dynalock.WriteOption> options = new ArrayList<>();
        if (request.findText("previous").isPresent()) {
            options.add(writeWithPreviousKV(previous(request)));
        }
        request.findText("bytes")
                .ifPresent(
                        bytes -> options.add(writeWithBytes(Base64.getDecoder().decode(bytes))));
        request.find("value").ifPresent(value -> options.add(writeWithAttributeValue(AttributeJson.read(value))));
        request.seconds("ttl").ifPresent(ttl -> options.add(writeWithTTL(ttl)));
        if (request.flag("no_expires")) {
            options.add(writeWithNoExpires());
        }
        return options.toArray(new Dynalock.WriteOption[0]);
    }

    private Dynalock.KVPair previous(DriverRequest request) {
        Dynalock.KVPair pair = kept.get(request.text("previous"));
        if (pair == null) {
            throw new IllegalArgumentException("no record " + request.text("previous"));
        }
        return pair;
    }

    private JsonObject keep(DriverRequest request, Dynalock.KVPair pair) {
        request.findText("keep").ifPresent(name -> kept.put(name, pair));
        return describe(pair);
    }

    private JsonArray list(String prefix) {
        JsonArray list = new JsonArray();
        store.list(prefix).forEach(pair -> list.add(describe(pair)));
        return list;
    }

    private static JsonObject describe(Dynalock.KVPair pair) {
        JsonObject response = new JsonObject();
        response.addProperty("partition", pair.partition());
        response.addProperty("key", pair.key());
        response.addProperty("version", pair.version());
        response.addProperty("expires", pair.expires());
        pair.bytesValue()
                .ifPresent(bytes ->
                        response.addProperty("bytes", Base64.getEncoder().encodeToString(bytes)));
        pair.attributeValue().ifPresent(value -> response.add("value", AttributeJson.write(value)));
        return response;
    }
}
