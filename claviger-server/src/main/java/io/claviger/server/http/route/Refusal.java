package io.claviger.server.http.route;

import io.claviger.server.limits.Refusals;

/** A reason why a request gets no answer from a route. Each {@link Api} has its own form for it. */
public enum Refusal {
    MALFORMED,
    TOO_MANY_CONNECTIONS,
    FOREIGN_ORIGIN,
    FOREIGN_HOST,
    UNAUTHORIZED,
    TOO_MANY_ATTEMPTS,
    UNKNOWN_PATH,
    CLOSING,
    INTERNAL;

    /** Returns the answer in the forms of LDLM, which the admin API shares. */
    public Answer inLdlmForm() {
        return switch (this) {
            case MALFORMED -> Answer.status(400, 3, "Bad Request");
            case TOO_MANY_CONNECTIONS -> Answer.status(503, 14, Refusals.MESSAGE);
            case FOREIGN_ORIGIN -> Answer.error(403, "requests of pages of another origin are refused");
            case FOREIGN_HOST ->
                Answer.error(
                        403,
                        "requests of pages are refused under names other than localhost unless a password is set, or a --trusted-proxy sends X-Forwarded-For");
            case UNAUTHORIZED -> new Answer(401, "", "");
            case TOO_MANY_ATTEMPTS -> Answer.error(429, "too many attempts, try again later");
            case UNKNOWN_PATH -> Answer.status(404, 5, "Not Found");
            case CLOSING -> Answer.status(503, 14, "Service Unavailable");
            case INTERNAL -> Answer.status(500, 13, "internal error");
        };
    }
}
