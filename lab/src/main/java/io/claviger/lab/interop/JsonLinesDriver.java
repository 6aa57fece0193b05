package io.claviger.lab.interop;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/**
 * Lets a test suite in another language control a Java client. Each request is a line of JSON on standard input. Each
 * response is a line on standard output, with the same {@code id}. Requests run concurrently. Only {@code open}
 * finishes before the next line is read, because that line may use the opened client. The program returns when the
 * input ends. The client decides whether the process ends then.
 */
final class JsonLinesDriver {
    private final RequestHandler handler;
    private final ExecutorService requests = Executors.newCachedThreadPool(task -> {
        Thread thread = new Thread(task);
        thread.setDaemon(true);
        return thread;
    });

    private JsonLinesDriver(RequestHandler handler) {
        this.handler = handler;
    }

    /** Handles the requests for the controlled client. */
    interface RequestHandler {
        /** Runs a request. <b>Blocks</b> until it is done. */
        JsonObject run(JsonObject request) throws InterruptedException, IOException;

        /** Returns the description of a failure for the test suite. */
        JsonObject describe(Exception failed);
    }

    /** Handles requests from standard input until its end. */
    static void serve(RequestHandler handler) throws IOException {
        JsonLinesDriver driver = new JsonLinesDriver(handler);
        BufferedReader lines = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        for (String line = lines.readLine(); line != null; line = lines.readLine()) {
            JsonObject request = JsonParser.parseString(line).getAsJsonObject();
            if (request.get("do").getAsString().equals("open")) {
                driver.handle(request);
            } else {
                driver.requests.execute(() -> driver.handle(request));
            }
        }
    }

    private void handle(JsonObject request) {
        JsonObject response;
        try {
            response = handler.run(request);
        } catch (InterruptedException | IOException | RuntimeException failed) {
            response = handler.describe(failed);
        }
        printResponse(request, response);
    }

    /** Prints a response. A request may have several responses. */
    static void printResponse(JsonObject request, JsonObject response) {
        response.add("id", request.get("id"));
        // A single call, so that responses of different threads do not mix.
        System.out.println(response);
    }
}
