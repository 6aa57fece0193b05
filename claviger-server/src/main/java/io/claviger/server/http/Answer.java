package io.claviger.server.http;

import com.google.gson.JsonPrimitive;
import io.claviger.server.admin.DeniedException;
import io.claviger.server.security.Refusals;
import io.javalin.compression.CompressionStrategy;
import io.javalin.http.Context;
import java.nio.charset.StandardCharsets;

/** An HTTP answer to a request. */
record Answer(int status, String contentType, String body) {
    static final String JSON = "application/json";

    static final Answer NO_COOKIE = error(401, "session cookie not found. create a new session at /session");
    static final Answer BAD_COOKIE = error(401, "session cookie invalid or expired. create a new session at /session");
    static final Answer NO_IDENTITY =
            new Answer(401, JSON, "{\"error\": \"the password is missing or wrong\", \"identities\": true}");
    static final Answer NOT_FOUND = status(404, 5, "Not Found");
    static final Answer NOT_ALLOWED = status(405, 12, "Method Not Allowed");
    static final Answer NO_SESSION = new Answer(409, "text/plain; charset=utf-8", "{\"error\": \"session not found\"}");
    static final Answer TOO_LARGE =
            status(413, 3, "the body is longer than " + HttpLimits.MAX_BODY_BYTES + " bytes, the most allowed");
    static final Answer TOO_MANY_ATTEMPTS = error(429, "too many attempts, try again later");
    static final Answer TOO_MANY_SESSIONS = error(
            503, "there are " + HttpLimits.MAX_SESSIONS + " sessions with locks, the most allowed. try again later");
    static final Answer TOO_MUCH_WAITS = status(503, 14, "too many requests are unfinished. try again later");
    static final Answer TOO_MANY_CONNECTIONS = status(503, 14, Refusals.MESSAGE);
    static final Answer LATE = unknown("the server did not answer in time");

    /** Returns an answer with an error in LDLM's own format. */
    static Answer error(int status, String message) {
        return new Answer(status, JSON, "{\"error\": " + new JsonPrimitive(message) + "}");
    }

    /**
     * Returns an answer in the format of LDLM's gateway.
     *
     * @param status the HTTP status code
     * @param code the gRPC status code
     * @param message the message for the client
     */
    static Answer status(int status, int code, String message) {
        String body = "{\"code\":" + code + ", \"message\":" + new JsonPrimitive(message) + ", \"details\":[]}";
        return new Answer(status, JSON, body);
    }

    static Answer denied(DeniedException denied) {
        return error(denied.refusal().isAtLimit() ? 429 : 403, denied.refusal().denial());
    }

    static Answer session(int status, String id) {
        return new Answer(status, JSON, "{\"session_id\": \"" + id + "\"}");
    }

    /** Returns the answer if it is unknown whether the request took effect. */
    static Answer unknown(String why) {
        return status(503, 14, why + ". The request has perhaps taken effect. The session has ended.");
    }

    /** Sends this answer. */
    void answer(Context context) {
        byte[] utf8 = body.getBytes(StandardCharsets.UTF_8);
        if (utf8.length < CompressionStrategy.GZIP.getDefaultMinSizeForCompression()) {
            context.res().setContentLength(utf8.length);
        }
        context.status(status).contentType(contentType).result(utf8);
    }

    /** Sends this answer before the request reaches its endpoint. */
    void refuse(Context context) {
        answer(context);
        context.skipRemainingHandlers();
    }
}
