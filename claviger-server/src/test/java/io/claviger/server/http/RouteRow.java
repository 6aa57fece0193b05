package io.claviger.server.http;

import static io.claviger.fixtures.server.Identities.identity;

import io.claviger.fixtures.server.Identities;
import io.claviger.fixtures.server.TestServer;
import io.claviger.server.http.admin.ConsoleAssetHandler;
import io.claviger.server.http.route.ApiResponse;
import java.net.http.HttpResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.UUID;

/**
 * A row of the table of permissions: a request for a route of the HTTP front.
 *
 * @param route the method and the path, as Javalin has them
 * @param status the answer for an identity that may send the request
 * @param allowed the {@link #IDENTITIES} that may send it for a name below {@code team/}
 * @param query in it and in the body, NAME stands for the name
 */
record RouteRow(String route, int status, Set<String> allowed, String query, String body) {
    /** Each role for the name, for all names, and for other names. */
    static final String[] FILE = {
        identity("lock", "team/*=lock"),
        identity("read", "team/*=read"),
        identity("write", "team/*=write"),
        identity("admin", "team/*=admin"),
        identity("lock-all", "*=lock"),
        identity("read-all", "*=read"),
        identity("write-all", "*=write"),
        identity("admin-all", "*=admin"),
        identity("other", "other/*=admin")
    };

    private static final Set<String> LOCK = Set.of("lock", "admin", "lock-all", "admin-all");
    private static final Set<String> READ = Set.of("read", "write", "admin", "read-all", "write-all", "admin-all");
    private static final Set<String> WRITE = Set.of("write", "admin", "write-all", "admin-all");
    private static final Set<String> ADMIN = Set.of("admin", "admin-all");
    private static final Set<String> READ_ALL = Set.of("read-all", "write-all", "admin-all");
    private static final Set<String> LOCK_OR_READ =
            Set.of("lock", "read", "write", "admin", "lock-all", "read-all", "write-all", "admin-all");

    static final Set<String> IDENTITIES =
            Set.of("lock", "read", "write", "admin", "lock-all", "read-all", "write-all", "admin-all", "other");

    /** Stands for a client without a password. */
    static final String STRANGER = "";

    private static final Set<String> PUBLIC = Set.of(STRANGER);

    private static final String KEY = "{\"name\":\"NAME\",\"key\":\"" + UUID.randomUUID() + "\"";
    private static final String RENEWAL = KEY + ",\"lock_timeout_seconds\":60}";

    static List<RouteRow> all() {
        List<RouteRow> all = new ArrayList<>(List.of(
                row("GET /health/live", 200, PUBLIC, ""),
                row("GET /health/ready", 200, PUBLIC, ""),
                row("HEAD /health/ready", 200, PUBLIC, ""),
                row("GET /health/serving", 200, PUBLIC, ""),
                row("HEAD /health/serving", 200, PUBLIC, ""),
                row("GET /openapi.json", 200, IDENTITIES, ""),
                row("HEAD /openapi.json", 200, IDENTITIES, ""),
                row("GET /metrics", 200, READ_ALL, ""),
                row("GET /node/metrics", 200, READ_ALL, ""),
                row("GET /node/ready", 200, PUBLIC, ""),
                row("HEAD /node/ready", 200, PUBLIC, ""),
                row("GET /api/v1/identity", 200, IDENTITIES, ""),
                row("GET /api/v1/record-warnings", 200, IDENTITIES, ""),
                row("GET /api/v1/server", 200, READ_ALL, ""),
                row("GET /api/v1/sessions", 200, READ_ALL, ""),
                row("GET /api/v1/overview", 200, IDENTITIES, ""),
                row("GET /api/v1/locks", 200, IDENTITIES, ""),
                row("GET /api/v1/jobs", 200, IDENTITIES, ""),
                row("GET /api/v1/job-states", 200, IDENTITIES, ""),
                row("GET /api/v1/job-timeline", 200, IDENTITIES, ""),
                row("GET /api/v1/job-attempts", 200, LOCK_OR_READ, "?name=NAME"),
                row("GET /api/v1/records", 200, IDENTITIES, ""),
                row("GET /api/v1/events", 200, IDENTITIES, ""),
                row("GET /api/v1/events", 200, READ, "?lock=NAME"),
                row("GET /api/v1/lock", 200, LOCK_OR_READ, "?name=NAME"),
                row("POST /api/v1/unlock", 200, ADMIN, "?name=NAME&token=1"),
                row("POST /session", 201, IDENTITIES, ""),
                row("DELETE /session", 200, IDENTITIES, ""),
                new RouteRow("POST /v1/lock", 200, LOCK, "", "{\"name\":\"NAME\"}"),
                new RouteRow("POST /v1/lock", 200, LOCK, "", "{\"name\":\"NAME\",\"wait_timeout_seconds\":1}"),
                new RouteRow("POST /v1/unlock", 200, LOCK, "", KEY + "}"),
                new RouteRow("POST /v1/renew", 200, LOCK, "", RENEWAL),
                new RouteRow("POST /v1/refreshlock", 200, LOCK, "", RENEWAL),
                new RouteRow("PUT /api/v1/requests/{id}", 200, LOCK, "", "{\"name\":\"NAME\"}"),
                row("GET /api/v1/requests/{id}", 410, IDENTITIES, ""),
                row("HEAD /api/v1/requests/{id}", 410, IDENTITIES, ""),
                row("DELETE /api/v1/requests/{id}", 410, IDENTITIES, ""),
                row("POST /api/v1/requests/{id}/renew", 410, IDENTITIES, ""),
                row("PUT /api/v1/requests/", 400, IDENTITIES, ""),
                row("DELETE /api/v1/requests/", 400, IDENTITIES, ""),
                row("GET /api/v1/changes", 200, READ, "?of=records&name=NAME"),
                row("HEAD /api/v1/changes", 200, READ, "?of=records&name=NAME"),
                row("GET /api/v1/changes", 200, LOCK_OR_READ, "?of=locks&name=NAME"),
                row("GET /api/v1/changes", 200, IDENTITIES, "?of=records&prefix="),
                row("GET /api/v1/record", 404, READ, "?key=NAME"),
                row("HEAD /api/v1/record", 404, READ, "?key=NAME"),
                new RouteRow("PUT /api/v1/record", 204, WRITE, "?key=NAME", "value"),
                row("DELETE /api/v1/record", 404, WRITE, "?key=NAME")));
        ConsoleAssetHandler.PATHS.forEach(file -> all.add(row("GET " + file, 200, PUBLIC, "")));
        return all;
    }

    private static RouteRow row(String route, int status, Set<String> allowed, String query) {
        return new RouteRow(route, status, allowed, query, "");
    }

    /** Returns a client of an identity, without a session. */
    static RestClient client(TestServer server, String identity) {
        RestClient client = new RestClient(server.httpUri());
        return identity.equals(STRANGER) ? client : client.authorization("Bearer " + Identities.password(identity));
    }

    boolean isPublic() {
        return allowed.equals(PUBLIC);
    }

    boolean hasName() {
        return (query + body).contains("NAME");
    }

    /** Sends the request, in a new session if it needs one. */
    HttpResponse<String> send(TestServer server, String identity, String name) {
        RestClient client = client(server, identity);
        if (!identity.equals(STRANGER) && (route.contains(" /v1/") || route.equals("DELETE /session"))) {
            client.open();
        }
        String[] parts = route.replace("{id}", UUID.randomUUID().toString()).split(" ", 2);
        return client.send(
                parts[0],
                parts[1] + query.replace("NAME", name),
                body.replace("NAME", name),
                "Content-Type",
                ApiResponse.JSON);
    }

    @Override
    public String toString() {
        return route + query + " " + body;
    }
}
