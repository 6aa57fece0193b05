package io.claviger.server.http;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import io.claviger.fixtures.server.TestServer;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import javax.net.ssl.SSLContext;

/**
 * A client of the REST API that uses the JDK's HTTP client. It stores the cookie itself, so that tests can check all
 * its attributes.
 */
public final class RestClient {
    private static final Duration LIMIT = Duration.ofSeconds(30);
    private static final HttpClient PLAIN =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    private final HttpClient http;
    private final URI server;
    private String cookie = "";
    private String authorization = "";

    public RestClient(URI server) {
        this(server, PLAIN);
    }

    /** Creates a client that uses TLS. */
    RestClient(URI server, SSLContext tls) {
        this(
                server,
                HttpClient.newBuilder()
                        .version(HttpClient.Version.HTTP_1_1)
                        .sslContext(tls)
                        .build());
    }

    private RestClient(URI server, HttpClient http) {
        this.server = server;
        this.http = http;
    }

    /** Returns a client with an open session. */
    static RestClient session(TestServer server) {
        RestClient client = new RestClient(server.httpUri());
        client.open();
        return client;
    }

    RestClient authorization(String header) {
        this.authorization = header;
        return this;
    }

    RestClient cookie(String header) {
        this.cookie = header;
        return this;
    }

    String cookie() {
        return cookie;
    }

    /** Opens a session and keeps its cookie. */
    HttpResponse<String> open() {
        HttpResponse<String> response = post("/session", "");
        if (response.statusCode() != 201) {
            throw new AssertionError("no session: " + response.statusCode() + " " + response.body());
        }
        cookie = "ldlm-session=" + json(response).get("session_id").getAsString();
        return response;
    }

    HttpResponse<String> post(String path, String body) {
        return send("POST", path, body);
    }

    /** @param headers names and values in turn */
    public HttpResponse<String> send(String method, String path, String body, String... headers) {
        try {
            HttpRequest.Builder request = request(method, path, body);
            return http.send(
                    (headers.length == 0 ? request : request.headers(headers)).build(), BodyHandlers.ofString());
        } catch (IOException failed) {
            throw new UncheckedIOException(failed);
        } catch (InterruptedException interrupted) {
            throw new IllegalStateException(interrupted);
        }
    }

    public HttpResponse<String> send(HttpRequest request) throws IOException, InterruptedException {
        return http.send(request, BodyHandlers.ofString());
    }

    HttpRequest.Builder request(String method, String path, String body) {
        HttpRequest.Builder request = HttpRequest.newBuilder(server.resolve(path))
                .timeout(LIMIT)
                .method(method, BodyPublishers.ofString(body));
        if (!cookie.isEmpty()) {
            request.header("Cookie", cookie);
        }
        if (!authorization.isEmpty()) {
            request.header("Authorization", authorization);
        }
        return request;
    }

    /** Sends a request, and returns the JSON of a successful answer. */
    JsonObject ask(String path, String body) {
        HttpResponse<String> response = post(path, body);
        if (response.statusCode() != 200) {
            throw new AssertionError(response.statusCode() + " " + response.body());
        }
        return json(response);
    }

    /** Acquires a lock, which must be free, and returns its key. */
    String lock(String name) {
        JsonObject response = ask("/v1/lock", "{\"name\":\"" + name + "\"}");
        if (!response.get("locked").getAsBoolean()) {
            throw new AssertionError("not locked: " + response);
        }
        return response.get("key").getAsString();
    }

    JsonObject unlock(String name, String key) {
        return ask("/v1/unlock", "{\"name\":\"" + name + "\",\"key\":\"" + key + "\"}");
    }

    static JsonObject json(HttpResponse<String> response) {
        return JsonParser.parseString(response.body()).getAsJsonObject();
    }

    static String errorCode(JsonObject response) {
        return response.getAsJsonObject("error").get("code").getAsString();
    }

    static String errorMessage(JsonObject response) {
        return response.getAsJsonObject("error").get("message").getAsString();
    }
}
