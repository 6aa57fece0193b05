package io.claviger.server.http.route;

import io.claviger.server.limits.RefusedConnectionLimiter;

/** A reason why a request gets no response from a route. Each {@link HttpApi} has its own form for it. */
public enum HttpRefusalReason {
    MALFORMED,
    TOO_MANY_CONNECTIONS,
    CROSS_ORIGIN,
    UNTRUSTED_HOST,
    PROXY_WITHOUT_PASSWORD,
    UNAUTHORIZED,
    TOO_MANY_ATTEMPTS,
    UNKNOWN_PATH,
    CLOSING,
    INTERNAL;

    /** The message of {@link #PROXY_WITHOUT_PASSWORD}. */
    public static final String NO_PROXIES = "this server has no password, so it refuses calls through a proxy. Start it"
            + " with --password-file. If the proxy authenticates its clients, start it with --trusted-proxy IP --insecure";

    /** Returns the response in the formats of LDLM, which the admin API shares. */
    public ApiResponse inLdlmForm() {
        return switch (this) {
            case MALFORMED -> ApiResponse.status(400, 3, "Bad Request");
            case TOO_MANY_CONNECTIONS -> ApiResponse.status(503, 14, RefusedConnectionLimiter.MESSAGE);
            case CROSS_ORIGIN -> ApiResponse.error(403, "requests of pages of another origin are refused");
            case UNTRUSTED_HOST ->
                ApiResponse.error(
                        403, "requests of pages are refused under names other than localhost unless a password is set");
            case PROXY_WITHOUT_PASSWORD -> ApiResponse.error(403, NO_PROXIES);
            case UNAUTHORIZED -> new ApiResponse(401, "", "");
            case TOO_MANY_ATTEMPTS -> ApiResponse.error(429, "too many attempts, try again later");
            case UNKNOWN_PATH -> ApiResponse.status(404, 5, "Not Found");
            case CLOSING -> ApiResponse.status(503, 14, "Service Unavailable");
            case INTERNAL -> ApiResponse.status(500, 13, "internal error");
        };
    }
}
