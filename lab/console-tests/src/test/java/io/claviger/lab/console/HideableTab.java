package io.claviger.lab.console;

import com.google.gson.Gson;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.WebSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.LinkedBlockingQueue;
import org.awaitility.Awaitility;

/** A tab in a Chromium of its own. Playwright keeps all its pages visible, so this class speaks the DevTools protocol itself. */
final class HideableTab implements AutoCloseable {
    private static final Duration PATIENCE = Duration.ofSeconds(60);

    private final BlockingQueue<String> messages = new LinkedBlockingQueue<>();
    private final Process browser;
    private final WebSocket socket;
    private final String target;
    private final String session;
    private int lastId;

    HideableTab(String url) throws IOException, InterruptedException {
        Path profile = Files.createTempDirectory(Path.of("target").toAbsolutePath(), "profile");
        ProcessBuilder command = new ProcessBuilder(
                BrowserTest.chromium().orElseThrow().toString(),
                "--headless",
                "--no-first-run",
                "--no-proxy-server",
                "--disable-background-networking",
                "--disable-component-update",
                "--disable-sync",
                "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1",
                "--remote-debugging-port=0",
                "--user-data-dir=" + profile,
                "about:blank");
        if (System.getProperty("user.name").equals("root")) {
            command.command().add("--no-sandbox");
        }
        browser = command.redirectErrorStream(true)
                .redirectOutput(profile.resolve("log").toFile())
                .start();
        Path file = profile.resolve("DevToolsActivePort");
        Awaitility.await()
                .atMost(PATIENCE)
                .until(() -> Files.exists(file) && Files.readAllLines(file).size() == 2);
        List<String> address = Files.readAllLines(file);
        socket = HttpClient.newHttpClient()
                .newWebSocketBuilder()
                .buildAsync(URI.create("ws://127.0.0.1:" + address.get(0) + address.get(1)), new Receiver())
                .join();
        target = send("Target.createTarget", Map.of("url", url), Map.of())
                .get("targetId")
                .getAsString();
        session = send("Target.attachToTarget", Map.of("targetId", target, "flatten", true), Map.of())
                .get("sessionId")
                .getAsString();
    }

    /** Opens another tab in front of this one. */
    void hide() throws InterruptedException {
        send("Target.createTarget", Map.of("url", "about:blank"), Map.of());
        await("document.hidden");
    }

    void show() throws InterruptedException {
        send("Target.activateTarget", Map.of("targetId", target), Map.of());
        await("!document.hidden");
    }

    void await(String condition) {
        Awaitility.await(condition)
                .atMost(PATIENCE)
                .until(() -> evaluate(condition).equals("true"));
    }

    /** Returns the value of a script as text; empty if it has none. */
    String evaluate(String script) throws InterruptedException {
        JsonObject response = send(
                "Runtime.evaluate", Map.of("expression", script, "awaitPromise", true), Map.of("sessionId", session));
        JsonObject result = response.getAsJsonObject("result");
        return result != null && result.has("value") ? result.get("value").getAsString() : "";
    }

    private JsonObject send(String method, Map<String, Object> parameters, Map<String, String> address)
            throws InterruptedException {
        JsonObject call = new Gson()
                .toJsonTree(Map.of("id", ++lastId, "method", method, "params", parameters))
                .getAsJsonObject();
        address.forEach(call::addProperty);
        socket.sendText(call.toString(), true).join();
        while (true) {
            JsonObject message = JsonParser.parseString(messages.take()).getAsJsonObject();
            if (message.has("id") && message.get("id").getAsInt() == lastId) {
                // A script fails while its page is still loading.
                return message.has("result") ? message.getAsJsonObject("result") : new JsonObject();
            }
        }
    }

    private final class Receiver implements WebSocket.Listener {
        private final StringBuilder parts = new StringBuilder();

        @Override
        public CompletionStage<?> onText(WebSocket from, CharSequence part, boolean isLast) {
            parts.append(part);
            if (isLast) {
                messages.add(parts.toString());
                parts.setLength(0);
            }
            return WebSocket.Listener.super.onText(from, part, isLast);
        }
    }

    @Override
    public void close() {
        browser.descendants().forEach(ProcessHandle::destroyForcibly);
        browser.destroyForcibly().onExit().join();
    }
}
