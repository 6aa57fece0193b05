package io.claviger.server.http;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;

/**
 * Calls the API for locks and records. In bodies, ' stands for ".
 */
final class ApiClient {
    static final HttpClient HTTP =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    private final URI server;
    private final String[] always;

    /** An answer. */
    record Reply(HttpResponse<String> http) {
        int status() {
            return http.statusCode();
        }

        JsonObject json() {
            return JsonParser.parseString(http.body()).getAsJsonObject();
        }

        long token() {
            return json().get("token").getAsLong();
        }

        String header(String name) {
            return http.headers().firstValue(name).orElse("");
        }

        /** Returns the status with the code or the state, and the field that is wrong. */
        String summary() {
            if (!header("Content-Type").contains("json") || http.body().isEmpty()) {
                return (status() + " " + http.body()).strip();
            }
            JsonObject json = json();
            return status() + " "
                    + json.get(json.has("code") ? "code" : "state").getAsString()
                    + (json.has("field") ? " " + json.get("field").getAsString() : "");
        }
    }

    ApiClient(URI server, String... always) {
        this.server = server;
        this.always = always.clone();
    }

    /** Returns the path of a new request. */
    static String newRequest() {
        return "requests/" + UUID.randomUUID();
    }

    CompletableFuture<Reply> start(String method, String path, String body, String... headers) {
        HttpRequest.Builder request = HttpRequest.newBuilder(server.resolve("/api/v1/" + path))
                .timeout(Duration.ofSeconds(60))
                .method(method, HttpRequest.BodyPublishers.ofString(body.replace('\'', '"')));
        for (String[] some : new String[][] {always, headers}) {
            if (some.length > 0) {
                request.headers(some);
            }
        }
        return HTTP.sendAsync(request.build(), HttpResponse.BodyHandlers.ofString())
                .thenApply(Reply::new);
    }

    Reply call(String method, String path, String body, String... headers) {
        return start(method, path, body, headers).join();
    }

    Reply put(String path, String body, String... headers) {
        return call("PUT", path, body, headers);
    }

    Reply get(String path) {
        return call("GET", path, "");
    }

    Reply renew(String request) {
        return call("POST", request + "/renew", "");
    }

    Reply delete(String path, String... headers) {
        return call("DELETE", path, "", headers);
    }
}
