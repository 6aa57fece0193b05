package io.claviger.server.http.admin;

import io.claviger.server.admin.AdminConsoleService;
import io.claviger.server.http.node.NodeConnector;
import io.claviger.server.http.route.Access;
import io.claviger.server.http.route.Answer;
import io.claviger.server.http.route.Call;
import io.claviger.server.http.route.Route;
import io.claviger.server.security.Guard;
import io.javalin.http.Context;
import io.javalin.http.HandlerType;
import java.util.List;
import java.util.function.Function;

/** The pages about the node that a client has connected to. They need neither a leader nor the engine. */
record NodePages(AdminConsoleService console, Guard guard) {
    static final String READY = "/node/ready";
    static final String METRICS = "/node/metrics";

    private static final Answer RELAYED = Answer.error(
            404,
            "this node relays its connections to the leader, and has no pages of its own. Give all nodes the same version and TLS options");

    private static final Answer DISK_FULL =
            Health.because(Health.READY, "disk full: this node still serves renewals and releases. Free some space");

    List<Route> routes() {
        return List.of(
                own(HandlerType.GET, READY, Access.PROBE, context -> ready()),
                own(HandlerType.HEAD, READY, Access.PROBE, context -> ready()),
                own(HandlerType.GET, METRICS, Access.PRIVATE, this::metrics));
    }

    /** The client of a relayed connection means another node. */
    private static Route own(HandlerType method, String path, Access access, Function<Context, Answer> page) {
        return new Route(method, path, access, context -> {
            boolean isRelayed = NodeConnector.isRelayed(Call.jetty(context).getConnectionMetaData());
            (isRelayed ? RELAYED : page.apply(context)).answer(context);
        });
    }

    private Answer ready() {
        return console.nodeNotReadyReason()
                .map(reason -> Health.because(Health.NOT_READY, reason))
                .orElseGet(() -> console.isNodeDiskFull() ? DISK_FULL : Health.READY);
    }

    private Answer metrics(Context context) {
        return new Answer(
                200, AdminApi.PROMETHEUS, console.nodeMetrics(Call.of(context).caller(), guard.certificateExpiry()));
    }
}
