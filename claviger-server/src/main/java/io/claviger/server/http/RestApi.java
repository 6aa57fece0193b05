package io.claviger.server.http;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import io.claviger.protocol.ldlm.LockRequest;
import io.claviger.protocol.ldlm.LockResponse;
import io.claviger.protocol.ldlm.RenewRequest;
import io.claviger.protocol.ldlm.TryLockRequest;
import io.claviger.protocol.ldlm.UnlockRequest;
import io.claviger.protocol.ldlm.UnlockResponse;
import io.claviger.server.admin.DeniedException;
import io.claviger.server.http.RestSessions.Question;
import io.javalin.config.RoutesConfig;
import io.javalin.http.Context;
import io.javalin.http.Handler;
import io.javalin.http.HttpResponseException;
import io.javalin.http.MethodNotAllowedResponse;
import jakarta.servlet.ServletRequest;
import jakarta.servlet.ServletRequestWrapper;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.Reader;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.Arrays;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.eclipse.jetty.ee10.servlet.ServletApiRequest;
import org.eclipse.jetty.server.Request;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The endpoints of LDLM's REST API and of its OpenAPI description. No thread waits for the engine or for a slow client.
 */
final class RestApi {
    private static final Logger log = LoggerFactory.getLogger(RestApi.class);
    private static final String SESSION = "claviger.session";
    private static final String SET_COOKIE = "Set-Cookie";
    private static final Set<String> WITHOUT_SESSION =
            Set.of("POST /session", "DELETE /session", "GET /openapi.json", "HEAD /openapi.json");
    private static final Bodies.Rules BODY_RULES = new Bodies.Rules(
            HttpLimits.MAX_BODY_BYTES,
            Answer.TOO_LARGE,
            Answer.status(400, 3, "the body is truncated"),
            Answer.TOO_MUCH_WAITS);

    private final RestSessions sessions;
    private final SessionCookie cookie;
    private final Bodies bodies;
    private final boolean console;

    /** @param console whether the paths of {@link AdminApi} exist, which need no session, and requests may wait */
    RestApi(RestSessions sessions, SessionCookie cookie, Bodies bodies, boolean console) {
        this.sessions = sessions;
        this.cookie = cookie;
        this.bodies = bodies;
        this.console = console;
    }

    void register(RoutesConfig routes) {
        routes.before(this::findSession);
        routes.post("/session", this::openSession);
        routes.delete("/session", this::endSession);
        routes.post("/v1/lock", endpoint(console ? Field.OF_WAITING_LOCK : Field.OF_LOCK, this::lock));
        routes.post("/v1/unlock", engine(Field.OF_UNLOCK, RestApi::unlock, JsonText::of));
        routes.post("/v1/renew", engine(Field.OF_RENEW, RestApi::renew, JsonText::of));
        // LDLM before version 1.2 calls renew by this name.
        routes.post("/v1/refreshlock", engine(Field.OF_RENEW, RestApi::renew, JsonText::of));
        routes.get("/openapi.json", this::describe);
        routes.head("/openapi.json", this::describe);
        routes.after(this::refreshCookie);
        routes.exception(BadBodyException.class, (bad, context) -> bad.answer().answer(context));
        routes.exception(
                DeniedException.class,
                (denied, context) -> Answer.denied(denied).answer(context));
        routes.exception(MethodNotAllowedResponse.class, RestApi::notAllowed);
        routes.exception(
                HttpResponseException.class,
                (none, context) -> Problem.UNKNOWN_PATH
                        .or(Answer.NOT_FOUND, context.path(), "unknown path. See /openapi.json")
                        .answer(context));
        routes.exception(Exception.class, RestApi::failed);
    }

    private void findSession(Context context) {
        if (WITHOUT_SESSION.contains(context.req().getMethod() + " " + context.path())
                || (console && AdminApi.has(context.path()))) {
            return;
        }
        String id = SessionCookie.of(context);
        RestSession session = id == null ? null : sessions.find(RequestFilter.caller(context), id);
        if (session != null && session.begin()) {
            context.attribute(SESSION, session);
            Request.addCompletionListener(RequestFilter.jetty(context), failure -> session.finish(System.nanoTime()));
        } else {
            (id == null ? Answer.NO_COOKIE : Answer.BAD_COOKIE).refuse(context);
        }
    }

    /**
     * Sends the cookie again with every answer in a session, because each request restarts the time to live of the
     * session.
     */
    private void refreshCookie(Context context) {
        RestSession session = context.attribute(SESSION);
        if (session != null && !session.isEnded()) {
            context.header(SET_COOKIE, cookie.give(session.id(), Instant.now()));
        }
    }

    private void openSession(Context context) {
        CompletionStage<Optional<RestSession>> opening =
                sessions.create(RequestFilter.caller(context), RequestFilter.ip(context));
        context.future(() -> opening.thenAccept(created -> created.ifPresentOrElse(
                        session -> {
                            context.header(SET_COOKIE, cookie.give(session.id(), Instant.now()));
                            Answer.session(201, session.id()).answer(context);
                        },
                        () -> Answer.TOO_MANY_SESSIONS.answer(context)))
                .toCompletableFuture());
    }

    /** Ends the session. Sends the answer after its locks are released. */
    private void endSession(Context context) {
        String id = SessionCookie.of(context);
        RestSession session = id == null ? null : sessions.find(RequestFilter.caller(context), id);
        if (session == null) {
            (id == null ? Answer.NO_COOKIE : Answer.NO_SESSION).answer(context);
            return;
        }
        context.header(SET_COOKIE, cookie.empty());
        context.future(() -> sessions.end(session)
                .thenApply(first -> first ? Answer.session(200, "") : Answer.NO_SESSION)
                .completeOnTimeout(Answer.LATE, HttpLimits.ENGINE.toMillis(), TimeUnit.MILLISECONDS)
                .thenAcceptAsync(answer -> answer.answer(context), threads(context)));
    }

    /** Locks if the lock is free. With {@code wait_timeout_seconds}, which the original ignores, waits for it. */
    private CompletableFuture<Answer> lock(Context context, RestSession session, JsonBody body) {
        String name = body.text(Field.NAME);
        int size = Objects.requireNonNullElse(body.number(Field.SIZE), 1);
        int lease = Objects.requireNonNullElse(body.number(Field.LOCK_TIMEOUT), 0);
        Integer wait = body.number(Field.WAIT_TIMEOUT);
        if (wait != null) {
            LockRequest.Builder request = LockRequest.newBuilder().setName(name).setSize(size);
            request.setLockTimeoutSeconds(lease).setWaitTimeoutSeconds(wait);
            return RestWait.lock(context, sessions, session, request.build());
        }
        TryLockRequest request = TryLockRequest.newBuilder()
                .setName(name)
                .setSize(size)
                .setLockTimeoutSeconds(lease)
                .build();
        Question<LockResponse> question = (ldlm, reply) -> ldlm.tryLock(request, reply)::cancelled;
        return sessions.ask(session, question, JsonText::of, threads(context));
    }

    private static Question<UnlockResponse> unlock(JsonBody body) {
        UnlockRequest request = UnlockRequest.newBuilder()
                .setName(body.text(Field.NAME))
                .setKey(body.text(Field.KEY))
                .build();
        return (session, reply) -> {
            session.unlock(request, reply);
            return () -> {};
        };
    }

    private static Question<LockResponse> renew(JsonBody body) {
        Integer lease = body.number(Field.LOCK_TIMEOUT);
        RenewRequest request = RenewRequest.newBuilder()
                .setName(body.text(Field.NAME))
                .setKey(body.text(Field.KEY))
                .setLockTimeoutSeconds(lease == null ? 0 : lease)
                .build();
        return (session, reply) -> {
            session.renew(request, reply);
            return () -> {};
        };
    }

    /** Returns an endpoint that passes requests with the given fields to the engine. */
    private <T> Handler engine(Set<Field> fields, Function<JsonBody, Question<T>> question, Function<T, Answer> form) {
        return endpoint(
                fields,
                (context, session, body) -> sessions.ask(session, question.apply(body), form, threads(context)));
    }

    /** Answers a request whose body has arrived. */
    private interface Endpoint {
        CompletableFuture<Answer> answer(Context context, RestSession session, JsonBody body);
    }

    private Handler endpoint(Set<Field> fields, Endpoint endpoint) {
        return context -> {
            RestSession session = Objects.requireNonNull(context.attribute(SESSION));
            context.future(() -> bodies.read(RequestFilter.jetty(context), BODY_RULES)
                    .thenCompose(utf8 -> endpoint.answer(context, session, JsonBody.read(utf8, fields)))
                    .thenAccept(answer -> answer.answer(context)));
        };
    }

    private static Executor threads(Context context) {
        return RequestFilter.jetty(context).getContext();
    }

    private static void notAllowed(MethodNotAllowedResponse refused, Context context) {
        String[] methods = String.join(", ", refused.getDetails().values()).split(", ");
        Arrays.sort(methods);
        context.header("Allow", String.join(", ", methods));
        Problem.METHOD_NOT_ALLOWED
                .or(Answer.NOT_ALLOWED, context.path(), "this path takes only " + String.join(", ", methods))
                .answer(context);
    }

    private static void failed(Exception failure, Context context) {
        ServletRequest inner =
                context.req() instanceof ServletRequestWrapper wrapper ? wrapper.getRequest() : context.req();
        if (inner instanceof ServletApiRequest request && request.getRequest() == null) {
            // The client has disconnected before it got the answer.
            return;
        }
        // The rest of such a path is the secret id of a request.
        String path = context.path().startsWith(LockApi.PATH) ? LockApi.PATH : context.path();
        log.error("A request to {} failed", path, failure);
        Problem.INTERNAL
                .or(Answer.status(500, 13, "internal error"), path, "internal error")
                .answer(context);
    }

    private void describe(Context context) throws IOException {
        JsonObject description = read("openapi.json");
        if (console) {
            read("admin-openapi.json")
                    .entrySet()
                    .forEach(path -> description.getAsJsonObject("paths").add(path.getKey(), path.getValue()));
            merge(read("requests-openapi.json"), description);
        }
        new Answer(200, Answer.JSON, description.toString()).answer(context);
    }

    /** Adds the members of one object to another, also within the objects that both have. */
    private static void merge(JsonObject from, JsonObject into) {
        from.asMap().forEach((name, value) -> {
            if (into.get(name) instanceof JsonObject known) {
                merge(value.getAsJsonObject(), known);
            } else {
                into.add(name, value);
            }
        });
    }

    private static JsonObject read(String resource) throws IOException {
        try (InputStream file = RestApi.class.getResourceAsStream(resource)) {
            Reader text = new InputStreamReader(Objects.requireNonNull(file), StandardCharsets.UTF_8);
            return JsonParser.parseReader(text).getAsJsonObject();
        }
    }
}
