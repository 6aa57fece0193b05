package io.claviger.server.http.locks;

import com.google.gson.JsonObject;
import io.claviger.server.http.route.ApiResponse;
import io.claviger.server.http.route.InvalidRequestException;
import java.util.Locale;

/** The errors of the API for locks and records. The name in lower case is the stable {@code code} of a response. */
enum ApiErrorCode {
    MALFORMED_REQUEST(400),
    INVALID_ID(400),
    INVALID_JSON(400),
    UNKNOWN_FIELD(400),
    DUPLICATE_FIELD(400),
    MISSING_FIELD(400),
    WRONG_TYPE(400),
    INVALID_VALUE(400),
    UNAUTHORIZED(401),
    CROSS_SITE(403),
    NOT_ALLOWED(403),
    NO_RECORD(404),
    UNKNOWN_PATH(404),
    METHOD_NOT_ALLOWED(405),
    OTHER_FIELDS(409),
    OTHER_CAPACITY(409),
    DEADLOCK(409),
    LOST(410),
    REVOKED(410),
    RELEASED(410),
    NOT_HELD(410),
    VERSION_MISMATCH(412),
    NOT_HOLDING(412),
    TOO_LARGE(413),
    UNSUPPORTED_MEDIA_TYPE(415),
    KEY_REUSED(422),
    SNAPSHOT_TOO_LARGE(422),
    BUSY(423),
    LIMIT_REACHED(429),
    INTERNAL(500),
    UNAVAILABLE(503),
    NO_LEADER(503),
    OVERLOADED(503),
    TOO_MANY_ATTEMPTS(503),
    DISK_FULL(507),
    MEMORY_FULL(507);

    private final int status;

    ApiErrorCode(int status) {
        this.status = status;
    }

    /** Returns the body of a response, to which the caller may add fields. */
    JsonObject body(String message) {
        JsonObject body = new JsonObject();
        body.addProperty("code", name().toLowerCase(Locale.ROOT));
        body.addProperty("message", message);
        return body;
    }

    ApiResponse response(JsonObject body) {
        return new ApiResponse(status, ApiResponse.JSON, body + "\n");
    }

    ApiResponse response(String message) {
        return response(body(message));
    }

    /** Returns the exception for bad input that is not in one field. */
    InvalidRequestException exception(String message) {
        return new InvalidRequestException(response(message));
    }

    /** Returns the exception for a bad field, parameter or header. */
    InvalidRequestException fieldException(String field, String message) {
        JsonObject body = body(message);
        body.addProperty("field", field);
        return new InvalidRequestException(response(body));
    }
}
