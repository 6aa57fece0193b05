package io.claviger.lab.interop;

import com.google.gson.JsonObject;
import java.io.IOException;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Lets a test suite control the clients for DynamoDB tables through {@link JsonLinesDriver}. {@code open} creates a client of the kind {@code
 * lynk} or {@code dynalock}, which handles the following requests. Region, credentials and endpoint come from the environment.
 */
public final class DynamoDriver implements JsonLinesDriver.RequestHandler {
    private final Map<String, DrivenClient> clients = new ConcurrentHashMap<>();

    private DynamoDriver() {}

    /** A controlled client. */
    interface DrivenClient {
        /** Runs a request and returns the response. <b>Blocks</b> until it is done. */
        JsonObject run(String operation, DriverRequest request) throws InterruptedException, IOException;
    }

    /** Handles requests from standard input until its end. */
    public static void main(String[] args) throws IOException {
        JsonLinesDriver.serve(new DynamoDriver());
    }

    @Override
    public JsonObject run(JsonObject json) throws InterruptedException, IOException {
        DriverRequest request = new DriverRequest(json);
        String operation = request.text("do");
        if (operation.equals("open")) {
            clients.put(request.text("client"), open(request));
            return new JsonObject();
        }
        DrivenClient client = clients.get(request.text("client"));
        if (client == null) {
            throw new IllegalArgumentException("no client " + request.text("client"));
        }
        return client.run(operation, request);
    }

    private static DrivenClient open(DriverRequest request) {
        return request.text("kind").equals("lynk") ? DrivenLynk.open(request) : DrivenDynalock.open(request);
    }

    @Override
    public JsonObject describe(Exception failed) {
        JsonObject response = new JsonObject();
        response.addProperty("raised", failed.getClass().getSimpleName());
        response.addProperty("message", String.valueOf(failed.getMessage()));
        return response;
    }
}
