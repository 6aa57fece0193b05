package io.claviger.server.http.admin;

import io.claviger.server.admin.NodeStatusService;
import io.claviger.server.http.node.NodeJettyConnector;
import io.claviger.server.http.route.ApiResponse;
import io.claviger.server.http.route.HttpCallContext;
import io.claviger.server.http.route.Route;
import io.claviger.server.http.route.RouteAccessLevel;
import io.claviger.server.security.ConnectionSecurityGuard;
import io.javalin.http.Context;
import io.javalin.http.HandlerType;
import java.util.List;
import java.util.function.Function;

/**
 * The readiness and metrics endpoints of the node that a client has connected to. They need neither a leader nor the
 * engine.
 */
record NodeStatusEndpoints(NodeStatusService node, ConnectionSecurityGuard guard) {
    static final String READY = "/node/ready";
    static final String METRICS = "/node/metrics";

    private static final ApiResponse RELAYED = ApiResponse.error(
            404,
            "this node relays its connections to the leader, and has no pages of its own. Give all nodes the same version and TLS options");

    private static final ApiResponse DISK_FULL = HealthCheckHandler.withMessage(
            HealthCheckHandler.READY, "disk full: this node still serves renewals and releases. Free some space");

    List<Route> routes() {
        return List.of(
                localRoute(HandlerType.GET, READY, RouteAccessLevel.PROBE, context -> ready()),
                localRoute(HandlerType.HEAD, READY, RouteAccessLevel.PROBE, context -> ready()),
                localRoute(HandlerType.GET, METRICS, RouteAccessLevel.PRIVATE, this::metrics));
    }

    /** The client of a relayed connection has connected to another node. */
    private static Route localRoute(
            HandlerType method, String path, RouteAccessLevel access, Function<Context, ApiResponse> page) {
        return new Route(method, path, access, context -> {
            boolean isRelayed =
                    NodeJettyConnector.isRelayed(HttpCallContext.jetty(context).getConnectionMetaData());
            (isRelayed ? RELAYED : page.apply(context)).send(context);
        });
    }

    private ApiResponse ready() {
        return node.nodeNotReadyReason()
                .map(reason -> HealthCheckHandler.withMessage(HealthCheckHandler.NOT_READY, reason))
                .orElseGet(() -> node.isNodeDiskFull() ? DISK_FULL : HealthCheckHandler.READY);
    }

    private ApiResponse metrics(Context context) {
        return new ApiResponse(
                200,
                AdminApi.PROMETHEUS,
                node.nodeMetrics(HttpCallContext.of(context).caller(), guard.certificateExpiry()));
    }
}
