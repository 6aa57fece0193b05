package io.claviger.server.http;

import io.claviger.server.security.PasswordCheck;
import io.claviger.server.security.PasswordCheck.Judgement;
import io.claviger.server.security.PasswordCheck.Verdict;
import io.claviger.server.security.Places.Place;
import io.claviger.server.security.Refusals;
import io.claviger.server.security.RelayedClients;
import io.javalin.config.RoutesConfig;
import io.javalin.http.Context;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Base64;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.eclipse.jetty.ee10.servlet.ServletContextRequest;
import org.eclipse.jetty.server.ConnectionMetaData;
import org.eclipse.jetty.server.Request;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Refuses requests over the connection limit, requests of foreign web pages, and requests without the right password.
 * The pages are refused before the password is checked. Otherwise they could guess passwords through a user's browser.
 */
final class RequestFilter {
    private static final Logger log = LoggerFactory.getLogger(RequestFilter.class);

    private static final String BASIC = "Basic ";
    private static final String CROSS_SITE = "the call may come from a page of another site. Send no header Origin,"
            + " and use the host name localhost or set a password";

    private final Optional<PasswordCheck> password;
    private final CrossSite crossSite;
    private final boolean console;

    /**
     * Creates a filter.
     *
     * @param password checks passwords; empty if clients need none
     * @param console whether the paths of {@link AdminApi} exist
     */
    RequestFilter(Optional<PasswordCheck> password, boolean console) {
        this.password = password;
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
                checkPassword(context, check);
            }
        }));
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

    private void checkPassword(Context context, PasswordCheck check) {
        byte[] attempt = password(context.header("Authorization"));
        ConnectionMetaData connection = connection(context);
        if (attempt == null) {
            refuseUnauthorized(context);
            return;
        }
        // Once a connection has sent the right password, wrong attempts of other clients do not delay its requests.
        Place place = Objects.requireNonNull(HttpConnections.placeOf(connection));
        if (!place.isPasswordAccepted() || !check.isRight(attempt)) {
            Judgement judgement = check.judge(connection.getRemoteSocketAddress(), attempt);
            Executor later = CompletableFuture.delayedExecutor(
                    judgement.delayNanos(), TimeUnit.NANOSECONDS, jetty(context).getContext());
            context.future(() -> CompletableFuture.runAsync(
                    () -> {
                        if (judgement.verdict() == Verdict.RIGHT) {
                            place.passwordAccepted();
                        } else {
                            refuse(context, judgement.verdict());
                        }
                    },
                    later));
        }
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
                    .or(Answer.error(401, message), context.path(), message)
                    .refuse(context);
            return;
        }
        context.status(401).header("WWW-Authenticate", "Basic realm=\"Restricted\"");
        context.res().setContentType(null);
        context.skipRemainingHandlers();
    }

    /**
     * Returns the password from a header {@code Authorization: Basic …} (RFC 7617); null if there is none. Any user
     * name is accepted.
     */
    private static byte @Nullable [] password(@Nullable String header) {
        if (header == null || !header.regionMatches(true, 0, BASIC, 0, BASIC.length())) {
            return null;
        }
        try {
            byte[] pair =
                    Base64.getDecoder().decode(header.substring(BASIC.length()).strip());
            // ISO 8859-1 turns each byte into one character, so the positions stay the same.
            String text = new String(pair, StandardCharsets.ISO_8859_1);
            int colon = text.indexOf(':');
            return colon < 0 ? null : Arrays.copyOfRange(pair, colon + 1, pair.length);
        } catch (IllegalArgumentException notBase64) {
            return null;
        }
    }
}
