package io.claviger.server.http.ldlm;

import com.google.gson.JsonObject;
import io.claviger.protocol.ldlm.Error;
import io.claviger.protocol.ldlm.LockResponse;
import io.claviger.protocol.ldlm.UnlockResponse;
import io.claviger.server.http.route.ApiResponse;

/**
 * Writes LDLM's responses as JSON. All scalar fields are present; the field {@code error} is present only if there is
 * an error.
 */
final class LdlmJsonFormatter {
    private LdlmJsonFormatter() {}

    static ApiResponse of(LockResponse response) {
        JsonObject json = new JsonObject();
        json.addProperty("locked", response.getLocked());
        json.addProperty("name", response.getName());
        json.addProperty("key", response.getKey());
        if (response.hasError()) {
            json.add("error", error(response.getError()));
        }
        json.addProperty("fencing_token", response.getFencingToken());
        return new ApiResponse(200, ApiResponse.JSON, json.toString());
    }

    static ApiResponse of(UnlockResponse response) {
        JsonObject json = new JsonObject();
        json.addProperty("unlocked", response.getUnlocked());
        json.addProperty("name", response.getName());
        if (response.hasError()) {
            json.add("error", error(response.getError()));
        }
        return new ApiResponse(200, ApiResponse.JSON, json.toString());
    }

    private static JsonObject error(Error error) {
        JsonObject json = new JsonObject();
        json.addProperty("code", error.getCode().name());
        json.addProperty("message", error.getMessage());
        return json;
    }
}
