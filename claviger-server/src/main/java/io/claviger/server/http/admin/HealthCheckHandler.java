package io.claviger.server.http.admin;

import static java.util.stream.Collectors.joining;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import com.google.gson.JsonPrimitive;
import io.claviger.server.admin.NodeStatusService;
import io.claviger.server.http.route.ApiResponse;
import io.claviger.wire.ResourceShortage;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** Handles the health checks. They need no password, so a response names no client and no lock. */
record HealthCheckHandler(NodeStatusService node) {
    static final ApiResponse LIVE = response(200, "live", List.of());
    static final ApiResponse READY = response(200, "ready", List.of());
    static final ApiResponse NOT_READY = response(503, "not ready", List.of());
    static final ApiResponse NOT_SERVING = response(503, "not serving", List.of());

    /** Reports whether the server accepts new work: nothing is full for all hosts, and it confirms a change. */
    CompletionStage<ApiResponse> ready() {
        return node.shortages()
                .thenCompose(full -> full.stream().noneMatch(ResourceShortage::affectsAllHosts)
                        ? node.confirmChange().thenApply(confirmed -> response(200, "ready", full))
                        : CompletableFuture.completedFuture(response(503, "not ready", full)));
    }

    /** Reports whether the server serves clients. A full server does, so that holders can renew and release. */
    CompletionStage<ApiResponse> serving() {
        return node.shortages().thenApply(full -> response(200, "serving", full));
    }

    /** Adds a message to the response of a health check. */
    static ApiResponse withMessage(ApiResponse plain, String message) {
        JsonObject body = JsonParser.parseString(plain.body()).getAsJsonObject();
        body.addProperty("message", message);
        return new ApiResponse(plain.status(), ApiResponse.JSON, body.toString());
    }

    private static ApiResponse response(int status, String text, List<ResourceShortage> full) {
        String body = "{\"status\": \"" + text + "\"";
        if (!full.isEmpty()) {
            JsonArray words = new JsonArray();
            full.forEach(resource -> words.add(resource.word()));
            String message = full.stream().map(ResourceShortage::message).collect(joining(" "));
            body += ", \"full\": " + words + ", \"message\": " + new JsonPrimitive(message);
        }
        return new ApiResponse(status, ApiResponse.JSON, body + "}");
    }
}
