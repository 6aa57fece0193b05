package io.claviger.server.http;

import static io.claviger.server.http.RequestFilter.caller;

import io.claviger.server.admin.Console;
import io.claviger.server.admin.DeniedException;
import io.claviger.server.admin.JobStates;
import io.claviger.server.admin.LockFilter;
import io.claviger.server.admin.LockSort;
import io.claviger.server.security.Backlog;
import io.javalin.config.RoutesConfig;
import io.javalin.http.Context;
import io.javalin.http.Handler;
import java.io.IOException;
import java.io.InputStream;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The endpoints for administrators: the console's files, the admin API behind it, metrics and health. */
final class AdminApi {
    private static final String CONSOLE_FILES = "/io/claviger/server/console/";

    /** The files of the console. They contain no data, so they need no password. */
    static final Set<String> FILES = Set.of(
            "/",
            "/console.css",
            "/icon.svg",
            "/console.js",
            "/charts.js",
            "/jobs.js",
            "/lists.js",
            "/lock.js",
            "/overview.js",
            "/parts.js",
            "/preact.js",
            "/server.js",
            "/state.js",
            "/text.js");

    private static final Map<String, String> TYPES = Map.of(
            "html", "text/html; charset=utf-8",
            "css", "text/css; charset=utf-8",
            "js", "text/javascript; charset=utf-8",
            "svg", "image/svg+xml");

    private static final String API = "/api/v1/";
    private static final String LIVE = "/health/live";
    private static final String READY = "/health/ready";
    private static final String SERVING = "/health/serving";
    private static final String METRICS = "/metrics";
    private static final String OPEN_METRICS = "application/openmetrics-text; version=1.0.0; charset=utf-8";
    private static final String PROMETHEUS = "text/plain; version=0.0.4; charset=utf-8";

    /** Lets the pages load only these files, and shows them in no frame of another page. */
    private static final String CONTENT_POLICY =
            "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self';"
                    + " connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'";

    private static final Logger log = LoggerFactory.getLogger(AdminApi.class);

    private final Console console;
    private final JsonAnswers json;

    AdminApi(Console console, Backlog backlog) {
        this.json = new JsonAnswers(backlog);
        this.console = console;
    }

    /** Returns whether a path belongs to this API. */
    static boolean has(String path) {
        return isPublic(path) || isProtected(path);
    }

    /** Returns whether a path needs no password. */
    static boolean isPublic(String path) {
        return FILES.contains(path) || path.equals(LIVE) || path.equals(READY) || path.equals(SERVING);
    }

    /** Returns whether a path is a health check that a full server passes. */
    static boolean isProbeOfService(String path) {
        return path.equals(LIVE) || path.equals(SERVING);
    }

    /** Returns whether a path shows or changes the state of the server. */
    static boolean isProtected(String path) {
        return path.startsWith("/api/") || path.equals(METRICS);
    }

    /** Returns the answer of a node without a leader to a health check; empty if the path is another one. */
    static Optional<Answer> probeWithoutLeader(String path) {
        return Optional.ofNullable(Map.of(LIVE, Health.LIVE, READY, Health.NOT_READY, SERVING, Health.NOT_SERVING)
                .get(path));
    }

    void register(RoutesConfig routes) {
        FILES.forEach(path -> routes.get(path, AdminApi::file));
        Health health = new Health(console);
        Handler ready = probe(health::ready, Health.NOT_READY);
        Handler serving = probe(health::serving, Health.NOT_SERVING);
        routes.get(LIVE, Health.LIVE::answer);
        routes.get(READY, ready);
        routes.get(SERVING, serving);
        // Some load balancers send HEAD. By default, Javalin answers that with 200 and asks nobody.
        routes.head(READY, ready);
        routes.head(SERVING, serving);
        routes.get(METRICS, this::metrics);
        routes.get(API + "identity", context -> answer(context, 200, console.identity(caller(context))));
        routes.get(
                API + "server",
                asked(context -> console.server(caller(context), number(context, "rates_after", 0), threads(context))));
        routes.get(
                API + "overview",
                asked(context ->
                        console.overview(caller(context), number(context, "rates_after", 0), threads(context))));
        routes.get(
                API + "locks",
                asked(context -> console.locks(
                        caller(context),
                        text(context, "q"),
                        constant(context, "show", LockFilter.ALL),
                        constant(context, "sort", LockSort.WAITERS),
                        page(context),
                        threads(context))));
        routes.get(API + "lock", asked(context -> console.lock(caller(context), required(context, "name"))));
        routes.post(
                API + "unlock",
                asked(context -> console.unlock(
                        caller(context),
                        required(context, "name"),
                        number(context, "token", -1),
                        "the console at " + RequestFilter.ip(context))));
        routes.get(
                API + "sessions",
                asked(context -> console.sessions(
                        caller(context),
                        text(context, "q"),
                        isSet(context, "waiting"),
                        page(context),
                        threads(context))));
        routes.get(
                API + "jobs",
                asked(context ->
                        console.jobs(caller(context), text(context, "q"), text(context, "after"), threads(context))));
        routes.get(API + "job-states", asked(this::jobStates));
        routes.get(
                API + "records",
                asked(context -> console.records(
                        caller(context), text(context, "q"), text(context, "after"), threads(context))));
        routes.get(
                API + "events",
                context -> answer(
                        context,
                        200,
                        console.events(
                                caller(context),
                                text(context, "lock"),
                                text(context, "q"),
                                isSet(context, "problems"),
                                number(context, "before", 0))));
    }

    // ------------------------------------------------------------------------------------------ files

    private static void file(Context context) throws IOException {
        String name = context.path().equals("/") ? "index.html" : context.path().substring(1);
        try (InputStream file = AdminApi.class.getResourceAsStream(CONSOLE_FILES + name)) {
            byte[] content = Objects.requireNonNull(file).readAllBytes();
            context.header("Content-Security-Policy", CONTENT_POLICY);
            context.header("X-Content-Type-Options", "nosniff");
            context.header("Referrer-Policy", "no-referrer");
            context.header("Cache-Control", "no-cache");
            String type = TYPES.get(name.substring(name.lastIndexOf('.') + 1));
            context.contentType(Objects.requireNonNull(type)).result(content);
        }
    }

    // ------------------------------------------------------------------------------------------ health and metrics

    private static Handler probe(Supplier<CompletionStage<Answer>> check, Answer withoutAnswer) {
        return context -> context.future(() -> within(check.get())
                .exceptionally(failure -> withoutAnswer)
                .thenAcceptAsync(answer -> answer.answer(context), threads(context)));
    }

    private CompletionStage<Object> jobStates(Context context) {
        JobStates jobs = console.jobStates(caller(context), threads(context));
        String name = text(context, "name");
        String prefix = text(context, "q");
        boolean troubled = isSet(context, "troubled");
        int page = page(context);
        if (!name.isEmpty()) {
            return jobs.one(name);
        }
        return troubled ? jobs.troubled() : jobs.page(prefix, page);
    }

    private void metrics(Context context) {
        String accepted = Objects.requireNonNullElse(context.header("Accept"), "");
        String type = accepted.contains("application/openmetrics-text") ? OPEN_METRICS : PROMETHEUS;
        Executor threads = threads(context);
        CompletionStage<String> page = console.metrics(caller(context), type, threads);
        context.future(() ->
                within(page).thenAcceptAsync(text -> new Answer(200, type, text).answer(context), threads));
    }

    // ------------------------------------------------------------------------------------------ the API

    /** Asks the console. */
    private interface Question {
        CompletionStage<Object> ask(Context context);
    }

    /** Returns an endpoint that waits for the engine without a thread. */
    private Handler asked(Question question) {
        return context -> {
            CompletionStage<Object> asked = question.ask(context);
            context.future(() -> within(asked)
                    .handleAsync(
                            (found, failure) -> {
                                if (failure == null) {
                                    answer(context, 200, found);
                                } else {
                                    fail(context, failure);
                                }
                                return null;
                            },
                            threads(context)));
        };
    }

    private static void fail(Context context, Throwable failure) {
        if (failure.getCause() instanceof DeniedException denied) {
            Answer.denied(denied).answer(context);
            return;
        }
        if (failure.getCause() instanceof RejectedExecutionException refused) {
            Answer.error(503, refused.getMessage() + ". try again later").answer(context);
            return;
        }
        if (!(failure instanceof TimeoutException)) {
            log.warn("A request to {} failed: {}", context.path(), failure.toString());
        }
        Answer.error(503, "the server did not answer in time. try again later").answer(context);
    }

    private void answer(Context context, int status, Object value) {
        json.send(context, status, value);
    }

    private static <T> CompletableFuture<T> within(CompletionStage<T> stage) {
        return stage.toCompletableFuture().copy().orTimeout(HttpLimits.ENGINE.toMillis(), TimeUnit.MILLISECONDS);
    }

    private static Executor threads(Context context) {
        return RequestFilter.jetty(context).getContext();
    }

    // ------------------------------------------------------------------------------------------ parameters

    private static String text(Context context, String parameter) {
        return Objects.requireNonNullElse(context.queryParam(parameter), "");
    }

    private static String required(Context context, String parameter) {
        String text = text(context, parameter);
        if (text.isEmpty()) {
            throw bad(parameter + " is missing");
        }
        return text;
    }

    private static boolean isSet(Context context, String parameter) {
        return constant(context, parameter, Flag.FALSE) == Flag.TRUE;
    }

    private enum Flag {
        FALSE,
        TRUE
    }

    private static int page(Context context) {
        long page = number(context, "page", 1);
        if (page < 1 || page > 100_000) {
            throw bad("page must be a number from 1 to 100000");
        }
        return (int) page;
    }

    /** Returns a number from 0. Without a negative default, the parameter is optional. */
    private static long number(Context context, String parameter, long otherwise) {
        String text = otherwise < 0 ? required(context, parameter) : text(context, parameter);
        if (text.isEmpty()) {
            return otherwise;
        }
        if (!text.matches("[0-9]{1,18}")) {
            throw bad(parameter + " must be a whole number");
        }
        return Long.parseLong(text);
    }

    private static <E extends Enum<E>> E constant(Context context, String parameter, E otherwise) {
        String text = text(context, parameter);
        if (text.isEmpty()) {
            return otherwise;
        }
        E[] all = otherwise.getDeclaringClass().getEnumConstants();
        StringBuilder allowed = new StringBuilder();
        for (E each : all) {
            String name = each.name().toLowerCase(Locale.ROOT);
            if (name.equals(text)) {
                return each;
            }
            allowed.append(allowed.length() == 0 ? "" : ", ").append(name);
        }
        throw bad(parameter + " must be one of: " + allowed);
    }

    private static BadBodyException bad(String problem) {
        return new BadBodyException(Answer.error(400, problem));
    }
}
