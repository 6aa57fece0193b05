package io.claviger.server.http;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import io.claviger.server.http.route.ApiResponse;
import io.javalin.http.Context;
import io.javalin.http.Handler;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.Reader;
import java.nio.charset.StandardCharsets;
import java.util.Objects;

/**
 * Sends the OpenAPI description of the port.
 *
 * @param console whether the port has all three APIs, or only LDLM's
 */
record OpenApiHandler(boolean console) implements Handler {
    @Override
    public void handle(Context context) throws IOException {
        JsonObject description = read("openapi.json");
        if (console) {
            read("admin-openapi.json")
                    .entrySet()
                    .forEach(path -> description.getAsJsonObject("paths").add(path.getKey(), path.getValue()));
            merge(read("requests-openapi.json"), description);
        }
        new ApiResponse(200, ApiResponse.JSON, description.toString()).send(context);
    }

    /** Adds the members of one object to another, also within the objects that both have. */
    private static void merge(JsonObject from, JsonObject into) {
        from.asMap().forEach((name, value) -> {
            if (into.get(name) instanceof JsonObject known) {
                merge(value.getAsJsonObject(), known);
            } else {
                into.add(name, value);
            }
        });
    }

    private static JsonObject read(String resource) throws IOException {
        try (InputStream file = OpenApiHandler.class.getResourceAsStream(resource)) {
            Reader text = new InputStreamReader(Objects.requireNonNull(file), StandardCharsets.UTF_8);
            return JsonParser.parseReader(text).getAsJsonObject();
        }
    }
}
