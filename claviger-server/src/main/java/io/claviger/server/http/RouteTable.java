package io.claviger.server.http;

import io.claviger.server.admin.RequestDeniedException;
import io.claviger.server.http.route.ApiResponse;
import io.claviger.server.http.route.HttpApi;
import io.claviger.server.http.route.HttpCallContext;
import io.claviger.server.http.route.HttpRefusalReason;
import io.claviger.server.http.route.InvalidRequestException;
import io.claviger.server.http.route.Route;
import io.claviger.server.http.route.RouteAccessLevel;
import io.javalin.config.RoutesConfig;
import io.javalin.http.Context;
import io.javalin.http.HttpResponseException;
import io.javalin.http.MethodNotAllowedResponse;
import jakarta.servlet.ServletRequest;
import jakarta.servlet.ServletRequestWrapper;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeoutException;
import org.eclipse.jetty.ee10.servlet.ServletApiRequest;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The table of routes. It is the only code that decides to which API a path belongs. Javalin matches the routes. */
final class RouteTable {
    private static final Logger log = LoggerFactory.getLogger(RouteTable.class);

    private final List<Route> all = new ArrayList<>();
    private final Map<String, PathTarget> byPath = new HashMap<>();
    private final List<PathTarget> byLongestPrefix;

    /** The API and the checks of a path. */
    record PathTarget(HttpApi api, RouteAccessLevel access) {}

    /** @param apis one of them has the empty prefix */
    RouteTable(List<HttpApi> apis) {
        for (HttpApi api : apis) {
            api.routes().forEach(route -> add(api, route));
        }
        byLongestPrefix = apis.stream()
                .sorted(Comparator.comparing(api -> -api.prefix().length()))
                .map(api -> new PathTarget(api, api.access()))
                .toList();
    }

    private void add(HttpApi api, Route route) {
        PathTarget target = new PathTarget(api, route.access());
        if (!byPath.computeIfAbsent(route.path(), path -> target).equals(target)) {
            throw new IllegalArgumentException("the routes of " + route.path() + " differ in their API or access");
        }
        all.add(route);
    }

    /** Returns the API and the checks of any path, also of one without a route. */
    PathTarget find(String path) {
        PathTarget exact = byPath.get(path);
        if (exact != null) {
            return exact;
        }
        return byLongestPrefix.stream()
                .filter(target -> path.startsWith(target.api().prefix()))
                .findFirst()
                .orElseThrow();
    }

    /** Passes the routes to Javalin, with the responses to their failures. */
    void register(RoutesConfig javalin) {
        javalin.before(context -> api(context).before(context));
        all.forEach(route -> javalin.addHttpHandler(route.method(), route.path(), route.handler()));
        javalin.after(context -> api(context).after(context));
        javalin.exception(
                InvalidRequestException.class, (bad, context) -> bad.response().send(context));
        javalin.exception(
                RequestDeniedException.class,
                (denied, context) -> ApiResponse.denied(denied).send(context));
        javalin.exception(MethodNotAllowedResponse.class, RouteTable::wrongMethod);
        javalin.exception(
                HttpResponseException.class,
                (none, context) ->
                        api(context).refusal(HttpRefusalReason.UNKNOWN_PATH).send(context));
        javalin.exception(Exception.class, this::failed);
    }

    private static HttpApi api(Context context) {
        return HttpCallContext.of(context).api();
    }

    private static void wrongMethod(MethodNotAllowedResponse refused, Context context) {
        String[] methods = String.join(", ", refused.getDetails().values()).split(", ");
        Arrays.sort(methods);
        String allowed = String.join(", ", methods);
        api(context).wrongMethod(allowed).send(context.header("Allow", allowed));
    }

    private void failed(Exception failure, Context context) {
        ServletRequest inner =
                context.req() instanceof ServletRequestWrapper wrapper ? wrapper.getRequest() : context.req();
        if (inner instanceof ServletApiRequest request && request.getRequest() == null) {
            // The client has disconnected before it got the response.
            return;
        }
        HttpApi api = find(context.path()).api();
        if (failure instanceof RejectedExecutionException || failure instanceof TimeoutException) {
            // The engine is late, or this node no longer leads.
            api.refusal(HttpRefusalReason.CLOSING).send(context);
            return;
        }
        // The rest of another path may be the secret id of a request.
        log.error(
                "A request to {} failed", byPath.containsKey(context.path()) ? context.path() : api.prefix(), failure);
        api.refusal(HttpRefusalReason.INTERNAL).send(context);
    }
}
