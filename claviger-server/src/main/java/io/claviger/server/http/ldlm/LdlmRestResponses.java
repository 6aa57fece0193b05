package io.claviger.server.http.ldlm;

import io.claviger.server.http.route.Answer;
import io.claviger.server.http.route.HttpLimits;

/** The responses of LDLM's REST API that do not come from the engine. */
final class LdlmRestResponses {
    static final Answer NO_COOKIE = Answer.error(401, "session cookie not found. create a new session at /session");
    static final Answer BAD_COOKIE =
            Answer.error(401, "session cookie invalid or expired. create a new session at /session");
    static final Answer NO_SESSION = new Answer(409, "text/plain; charset=utf-8", "{\"error\": \"session not found\"}");
    static final Answer TOO_LARGE =
            Answer.status(413, 3, "the body is longer than " + HttpLimits.MAX_BODY_BYTES + " bytes, the most allowed");
    static final Answer TOO_MANY_SESSIONS = Answer.error(
            503, "there are " + HttpLimits.MAX_SESSIONS + " sessions with locks, the most allowed. try again later");
    static final Answer TOO_MANY_PENDING = Answer.status(503, 14, "too many requests are unfinished. try again later");
    static final Answer TIMED_OUT = unknownOutcome("the server did not answer in time");

    private LdlmRestResponses() {}

    static Answer session(int status, String id) {
        return new Answer(status, Answer.JSON, "{\"session_id\": \"" + id + "\"}");
    }

    /** Returns the response if it is unknown whether the request took effect. */
    static Answer unknownOutcome(String reason) {
        return Answer.status(503, 14, reason + ". The request has perhaps taken effect. The session has ended.");
    }
}
