package io.claviger.server.http.locks;

import io.claviger.server.http.route.Access;
import io.claviger.server.http.route.Answer;
import io.claviger.server.http.route.Api;
import io.claviger.server.http.route.Bodies;
import io.claviger.server.http.route.Refusal;
import io.claviger.server.http.route.Route;
import io.claviger.server.http.route.UnreadAnswers;
import io.claviger.server.limits.Refusals;
import io.claviger.server.requests.ChangeRequests;
import io.claviger.server.requests.LockRequests;
import io.claviger.server.requests.RecordRequests;
import io.javalin.http.Context;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** The HTTP API for locks and records. Its errors have the form of {@link Problem}. */
public final class RequestsApi implements Api {
    private final LockApi locks;
    private final RecordApi records;
    private final ChangeApi changes;

    /** Creates the API. */
    public RequestsApi(
            LockRequests locks, RecordRequests records, ChangeRequests changes, UnreadAnswers unread, Bodies bodies) {
        Calls calls = new Calls(bodies);
        this.locks = new LockApi(locks, calls);
        this.records = new RecordApi(records, calls);
        this.changes = new ChangeApi(changes, unread);
    }

    @Override
    public List<Route> routes() {
        return Stream.of(locks.routes(), records.routes(), changes.routes())
                .flatMap(List::stream)
                .toList();
    }

    @Override
    public String prefix() {
        return LockApi.PATH;
    }

    @Override
    public Access access() {
        return Access.PRIVATE;
    }

    /** Keeps proxies and browsers from storing any answer. */
    @Override
    public Map<String, String> headers() {
        return Map.of("Cache-Control", "no-store");
    }

    @Override
    public Answer refusal(Refusal reason) {
        return switch (reason) {
            case MALFORMED -> Problem.MALFORMED_REQUEST.answer("Bad Request");
            case TOO_MANY_CONNECTIONS -> Problem.OVERLOADED.answer(Refusals.MESSAGE);
            case FOREIGN_ORIGIN, FOREIGN_HOST ->
                Problem.CROSS_SITE.answer("the call may come from a page of another site. Send no header Origin,"
                        + " and use the host name localhost or set a password."
                        + " A proxy needs no password if it is a --trusted-proxy and sends X-Forwarded-For");
            case UNAUTHORIZED -> Problem.UNAUTHORIZED.answer("the password is missing or wrong");
            case TOO_MANY_ATTEMPTS -> Problem.TOO_MANY_ATTEMPTS.answer("too many wrong passwords. Try again later");
            case UNKNOWN_PATH -> Problem.UNKNOWN_PATH.answer("unknown path. See /openapi.json");
            case CLOSING -> Problem.UNAVAILABLE.answer("Service Unavailable");
            case INTERNAL -> Problem.INTERNAL.answer("internal error");
        };
    }

    @Override
    public Answer wrongMethod(String allowed) {
        return Problem.METHOD_NOT_ALLOWED.answer("this path takes only " + allowed);
    }

    @Override
    public Optional<Answer> withoutLeader(Context context, String reason) {
        return Optional.of(Problem.NO_LEADER.answer(reason));
    }
}
