package io.claviger.lab.interop;

import com.google.gson.JsonObject;
import java.io.IOException;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** Lets a test suite control {@link io.claviger.ldlm.LdlmClient} through {@link JsonLinesDriver}. */
public final class LdlmDriver implements JsonLinesDriver.RequestHandler {
    private final Map<String, LdlmDrivenClient> clients = new ConcurrentHashMap<>();

    private LdlmDriver() {}

    /** Handles requests from standard input until its end. */
    public static void main(String[] args) throws IOException {
        JsonLinesDriver.serve(new LdlmDriver());
    }

    @Override
    public JsonObject run(JsonObject request) throws InterruptedException {
        String operation = request.get("do").getAsString();
        String name = request.get("client").getAsString();
        if (operation.equals("open")) {
            clients.put(name, LdlmDrivenClient.open(request));
            return new JsonObject();
        }
        LdlmDrivenClient client = clients.get(name);
        if (client == null) {
            throw new IllegalArgumentException("no client " + name);
        }
        return client.run(operation, request, entered -> JsonLinesDriver.printResponse(request, entered));
    }

    @Override
    public JsonObject describe(Exception failed) {
        return LdlmDrivenClient.describe(failed);
    }
}
