package io.claviger.server.http.route;

import io.javalin.http.Context;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** One of the APIs on the HTTP port: its routes, and its form of errors. Thread-safe. */
public interface HttpApi {
    /** Returns its rows of the table of routes. */
    List<Route> routes();

    /** Returns the prefix of the paths that belong to this API even without a route. The longest prefix wins. */
    String prefix();

    /** Returns the checks for those paths. */
    RouteAccessLevel access();

    /** Returns the response to a request that is refused. */
    ApiResponse refusal(HttpRefusalReason reason);

    /** Returns the response if a path has routes only for these other methods. */
    default ApiResponse wrongMethod(String allowed) {
        return ApiResponse.status(405, 12, "Method Not Allowed");
    }

    /**
     * Returns the response of a node without a leader; empty if the route needs no leader.
     *
     * @param reason has the names of nodes, but no address, since health checks need no password
     */
    Optional<ApiResponse> withoutLeader(Context context, String reason);

    /** Returns the headers of all responses, also of refusals. */
    default Map<String, String> headers() {
        return Map.of();
    }

    /** Runs for a request that has passed the checks, before its route. It may refuse the request. */
    default void before(Context context) {}

    /** Runs after the route, also if that has failed. */
    default void after(Context context) {}
}
