package io.claviger.lab.bench.client;

import com.google.gson.Gson;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.Map;

/**
 * LDLM's REST API, on Claviger or on LDLM's own server. Each thread has a session, and all share a pool of connections. The API cannot
 * wait for a lock, so each thread needs its own name.
 */
final class LdlmRestLockAdapter implements LockServiceAdapter {
    private static final Duration TIMEOUT = Duration.ofSeconds(20);
    private static final Gson GSON = new Gson();

    private final HttpClient client =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private final URI server;

    private record Response(boolean locked, boolean unlocked, String key) {}

    LdlmRestLockAdapter(int port) {
        server = URI.create("http://127.0.0.1:" + port);
    }

    @Override
    public ThreadLock open(String name) {
        HttpResponse<String> session = post("/session", "", "Accept", "application/json");
        String cookie = session.headers()
                .firstValue("Set-Cookie")
                .orElseThrow(() -> new IllegalStateException("the server has opened no session: " + session.body()))
                .split(";", 2)[0];
        return new ThreadLock() {
            private String key = "";

            @Override
            public void acquire() {
                String body = post("/v1/lock", GSON.toJson(Map.of("name", name)), "Cookie", cookie)
                        .body();
                Response response = GSON.fromJson(body, Response.class);
                // LDLM's own server sends a key with a refusal too.
                if (!response.locked()) {
                    throw new IllegalStateException("the server has refused to lock: " + body);
                }
                key = response.key();
            }

            @Override
            public void release() {
                String body = post("/v1/unlock", GSON.toJson(Map.of("name", name, "key", key)), "Cookie", cookie)
                        .body();
                if (!GSON.fromJson(body, Response.class).unlocked()) {
                    throw new IllegalStateException("the server has refused to unlock: " + body);
                }
            }

            @Override
            public void close() {
                // The session expires by itself.
            }
        };
    }

    private HttpResponse<String> post(String path, String body, String header, String value) {
        HttpRequest request = HttpRequest.newBuilder(server.resolve(path))
                .timeout(TIMEOUT)
                .headers("Content-Type", "application/json", header, value)
                .POST(HttpRequest.BodyPublishers.ofString(body))
                .build();
        try {
            return client.send(request, HttpResponse.BodyHandlers.ofString());
        } catch (IOException failed) {
            throw new UncheckedIOException(failed);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted in POST " + path, interrupted);
        }
    }

    @Override
    public void close() {
        // The client of Java 17 cannot be closed.
    }
}
