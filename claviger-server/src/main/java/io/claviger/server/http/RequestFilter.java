package io.claviger.server.http;

import io.claviger.server.access.Caller;
import io.claviger.server.security.Guard;
import io.claviger.server.security.PasswordCheck;
import io.claviger.server.security.PasswordCheck.Judgement;
import io.claviger.server.security.PasswordCheck.Verdict;
import io.claviger.server.security.Places.Place;
import io.claviger.server.security.Refusals;
import io.claviger.server.security.RelayedClients;
import io.javalin.config.RoutesConfig;
import io.javalin.http.Context;
import java.net.InetAddress;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.eclipse.jetty.ee10.servlet.ServletContextRequest;
import org.eclipse.jetty.server.ConnectionMetaData;
import org.eclipse.jetty.server.Request;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Refuses requests over the connection limit, requests of foreign web pages, and requests without the right password
 * or certificate. Finds the {@link Caller} of each other request, because clients may share a proxy's connection.
 * The pages are refused before the password is checked. Otherwise they could guess passwords through a user's browser.
 */
final class RequestFilter {
    private static final Logger log = LoggerFactory.getLogger(RequestFilter.class);

    private static final String CROSS_SITE = "the call may come from a page of another site. Send no header Origin,"
            + " and use the host name localhost or set a password";
    private static final String CALLER = "claviger.caller";

    private final Optional<PasswordCheck> password;
    private final CrossSite crossSite;
    private final boolean console;
    private final boolean identities;

    /**
     * Creates a filter.
     *
     * @param console whether the paths of {@link AdminApi} exist
     */
    RequestFilter(Guard guard, boolean console) {
        this.password = guard.password();
        this.identities = guard.access().isPresent();
        this.crossSite = new CrossSite(password.isPresent());
        this.console = console;
    }

    void register(RoutesConfig routes) {
        routes.before(Calls::forbidCaching);
        routes.before(this::checkPlace);
        routes.before(context -> crossSite
                .refusal(context.req(), connection(context).getLocalSocketAddress(), isAdminPath(context))
                .ifPresent(answer -> Problem.CROSS_SITE
                        .or(answer, context.path(), CROSS_SITE)
                        .refuse(context)));
        password.ifPresent(check -> routes.before(context -> {
            if (!console || !AdminApi.isPublic(context.path())) {
                identify(context, check);
            }
        }));
        if (password.isEmpty()) {
            routes.before(context -> context.attribute(CALLER, Caller.UNRESTRICTED));
        }
    }

    /** A connection over the limit gets one answer. Probes pass, so that no supervisor ends a server that has clients. */
    private void checkPlace(Context context) {
        if (HttpConnections.placeOf(connection(context)) == null) {
            context.header("Connection", "close");
            if (!console || !AdminApi.isProbeOfService(context.path())) {
                Problem.OVERLOADED
                        .or(Answer.TOO_MANY_CONNECTIONS, context.path(), Refusals.MESSAGE)
                        .refuse(context);
            }
        }
    }

    private boolean isAdminPath(Context context) {
        return console && AdminApi.isProtected(context.path());
    }

    /** Returns the caller of a request that has passed this filter. A path that needs no password has none. */
    static Caller caller(Context context) {
        return Objects.requireNonNull(context.attribute(CALLER), "the request has no caller");
    }

    /** Returns Jetty's object for a request. */
    static Request jetty(Context context) {
        return ServletContextRequest.getServletContextRequest(context.req());
    }

    /** Returns the IP address of the client, also if another node has relayed it. */
    static String ip(Context context) {
        return RelayedClients.find(connection(context).getRemoteSocketAddress())
                .map(InetAddress::getHostAddress)
                .orElseGet(context::ip);
    }

    private static ConnectionMetaData connection(Context context) {
        return jetty(context).getConnectionMetaData();
    }

    /** A header without the right password never falls through to the certificate. */
    private void identify(Context context, PasswordCheck check) {
        String header = context.header("Authorization");
        if (header == null) {
            check.byCertificate(Credentials.tlsSession(connection(context)))
                    .ifPresentOrElse(caller -> accept(context, caller), () -> refuseUnauthorized(context));
            return;
        }
        // LDLM's REST API refuses the scheme Bearer, and so does this one unless the server has identities.
        byte[] attempt = Credentials.password(header, identities || isAdminPath(context));
        if (attempt == null) {
            refuseUnauthorized(context);
            return;
        }
        // Once a connection has sent the right password, wrong attempts of other clients do not delay its requests.
        check.recognize(place(context), attempt)
                .ifPresentOrElse(caller -> accept(context, caller), () -> judge(context, check, attempt));
    }

    private void judge(Context context, PasswordCheck check, byte[] attempt) {
        Judgement judgement = check.judge(connection(context).getRemoteSocketAddress(), attempt);
        Executor later = CompletableFuture.delayedExecutor(
                judgement.delayNanos(), TimeUnit.NANOSECONDS, jetty(context).getContext());
        context.future(() -> CompletableFuture.runAsync(
                () -> {
                    if (judgement.verdict() == Verdict.RIGHT) {
                        accept(context, judgement.caller());
                    } else {
                        refuse(context, judgement.verdict());
                    }
                },
                later));
    }

    private static void accept(Context context, Caller caller) {
        place(context).identified(caller);
        context.attribute(CALLER, caller);
    }

    private static Place place(Context context) {
        return Objects.requireNonNull(HttpConnections.placeOf(connection(context)));
    }

    private void refuse(Context context, Verdict verdict) {
        if (verdict == Verdict.TOO_MANY) {
            Problem.TOO_MANY_ATTEMPTS
                    .or(Answer.TOO_MANY_ATTEMPTS, context.path(), "too many wrong passwords. Try again later")
                    .refuse(context);
        } else {
            log.warn("Wrong password from {}", ip(context));
            refuseUnauthorized(context);
        }
    }

    private void refuseUnauthorized(Context context) {
        if (isAdminPath(context)) {
            // The console has its own form for the password. The header WWW-Authenticate would make the browser show
            // another.
            String message = "the password is missing or wrong";
            Problem.UNAUTHORIZED
                    .or(identities ? Answer.NO_IDENTITY : Answer.error(401, message), context.path(), message)
                    .refuse(context);
            return;
        }
        context.status(401).header("WWW-Authenticate", "Basic realm=\"Restricted\"");
        context.res().setContentType(null);
        context.skipRemainingHandlers();
    }
}
