package io.claviger.server.http.ldlm;

import io.claviger.server.http.route.ApiResponse;
import io.claviger.server.http.route.HttpLimits;

/** The responses of LDLM's REST API that do not come from the engine. */
final class LdlmRestResponses {
    static final ApiResponse NO_COOKIE =
            ApiResponse.error(401, "session cookie not found. create a new session at /session");
    static final ApiResponse BAD_COOKIE =
            ApiResponse.error(401, "session cookie invalid or expired. create a new session at /session");
    static final ApiResponse NO_SESSION =
            new ApiResponse(409, "text/plain; charset=utf-8", "{\"error\": \"session not found\"}");
    static final ApiResponse TOO_LARGE = ApiResponse.status(
            413, 3, "the body is longer than " + HttpLimits.MAX_BODY_BYTES + " bytes, the most allowed");
    static final ApiResponse TOO_MANY_SESSIONS = ApiResponse.error(
            503, "there are " + HttpLimits.MAX_SESSIONS + " sessions with locks, the most allowed. try again later");
    static final ApiResponse TOO_MANY_PENDING =
            ApiResponse.status(503, 14, "too many requests are unfinished. try again later");
    static final ApiResponse TIMED_OUT = unknownOutcome("the server did not answer in time");

    private LdlmRestResponses() {}

    static ApiResponse session(int status, String id) {
        return new ApiResponse(status, ApiResponse.JSON, "{\"session_id\": \"" + id + "\"}");
    }

    /** Returns the response if it is unknown whether the request took effect. */
    static ApiResponse unknownOutcome(String reason) {
        return ApiResponse.status(503, 14, reason + ". The request has perhaps taken effect. The session has ended.");
    }
}
