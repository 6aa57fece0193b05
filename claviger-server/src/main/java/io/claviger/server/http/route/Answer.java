package io.claviger.server.http.route;

import com.google.gson.JsonPrimitive;
import io.claviger.server.admin.RequestDeniedException;
import io.javalin.compression.CompressionStrategy;
import io.javalin.http.Context;
import java.nio.charset.StandardCharsets;

/** An HTTP answer to a request. Without a body, its content type is empty. */
public record Answer(int status, String contentType, String body) {
    public static final String JSON = "application/json";

    /** Returns an answer with an error in LDLM's own format. */
    public static Answer error(int status, String message) {
        return new Answer(status, JSON, "{\"error\": " + new JsonPrimitive(message) + "}");
    }

    /**
     * Returns an answer in the format of LDLM's gateway.
     *
     * @param status the HTTP status code
     * @param code the gRPC status code
     * @param message the message for the client
     */
    public static Answer status(int status, int code, String message) {
        String body = "{\"code\":" + code + ", \"message\":" + new JsonPrimitive(message) + ", \"details\":[]}";
        return new Answer(status, JSON, body);
    }

    public static Answer denied(RequestDeniedException denied) {
        return error(denied.rejection().isAtLimit() ? 429 : 403, denied.rejection().denial());
    }

    /** Sends this answer. */
    public void answer(Context context) {
        byte[] utf8 = body.getBytes(StandardCharsets.UTF_8);
        if (utf8.length < CompressionStrategy.GZIP.getDefaultMinSizeForCompression()) {
            context.res().setContentLength(utf8.length);
        }
        context.status(status).result(utf8).res().setContentType(contentType.isEmpty() ? null : contentType);
    }

    /** Sends this answer before the request reaches its endpoint. */
    public void refuse(Context context) {
        answer(context);
        context.skipRemainingHandlers();
    }
}
