package io.claviger.server.http.route;

import com.google.gson.JsonPrimitive;
import io.claviger.server.admin.RequestDeniedException;
import io.javalin.compression.CompressionStrategy;
import io.javalin.http.Context;
import java.nio.charset.StandardCharsets;

/** An HTTP response. Without a body, its content type is empty. */
public record ApiResponse(int status, String contentType, String body) {
    public static final String JSON = "application/json";

    /** Returns a response with an error in LDLM's own format. */
    public static ApiResponse error(int status, String message) {
        return new ApiResponse(status, JSON, "{\"error\": " + new JsonPrimitive(message) + "}");
    }

    /**
     * Returns a response in the format of LDLM's gateway.
     *
     * @param status the HTTP status code
     * @param code the gRPC status code
     * @param message the message for the client
     */
    public static ApiResponse status(int status, int code, String message) {
        String body = "{\"code\":" + code + ", \"message\":" + new JsonPrimitive(message) + ", \"details\":[]}";
        return new ApiResponse(status, JSON, body);
    }

    public static ApiResponse denied(RequestDeniedException denied) {
        return error(
                denied.rejection().isAtLimit() ? 429 : 403, denied.rejection().denial());
    }

    /** Sends this response. */
    public void send(Context context) {
        byte[] utf8 = body.getBytes(StandardCharsets.UTF_8);
        if (utf8.length < CompressionStrategy.GZIP.getDefaultMinSizeForCompression()) {
            context.res().setContentLength(utf8.length);
        }
        context.status(status).result(utf8).res().setContentType(contentType.isEmpty() ? null : contentType);
    }

    /** Sends this response before the request reaches its endpoint. */
    public void refuse(Context context) {
        send(context);
        context.skipRemainingHandlers();
    }
}
