package io.claviger.server.http;

import com.google.gson.Gson;
import com.google.gson.JsonObject;
import io.claviger.server.admin.Console;
import io.javalin.config.RoutesConfig;
import io.javalin.http.Context;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Answers for a node without a leader, after the password was checked. Only the console's files reach their endpoints.
 *
 * @param reason returns why there is no leader. It has the names of nodes, but no address, since health checks need no password
 * @param console the data of the console; empty if there is none
 */
record OutageApi(Supplier<String> reason, Optional<Console> console) {
    private static final int GRPC_UNAVAILABLE = 14;

    void register(RoutesConfig routes) {
        routes.before(this::answer);
    }

    private void answer(Context context) {
        String path = context.path();
        if (console.isEmpty() || !AdminApi.has(path)) {
            Answer.status(503, GRPC_UNAVAILABLE, reason.get()).refuse(context);
        } else if (Calls.has(path)) {
            Problem.NO_LEADER.answer(reason.get()).refuse(context);
        } else if (AdminApi.isProtected(path)) {
            JsonObject body = new JsonObject();
            body.addProperty("error", reason.get());
            body.add("nodes", new Gson().toJsonTree(console.get().nodeStates(RequestFilter.caller(context))));
            new Answer(503, Answer.JSON, body.toString()).refuse(context);
        } else {
            AdminApi.probeWithoutLeader(path)
                    .ifPresent(probe -> Health.because(probe, reason.get()).refuse(context));
        }
    }
}
