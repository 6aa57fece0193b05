package io.claviger.server.http;

import io.claviger.server.access.Caller;
import io.claviger.server.http.node.ClientCertificates;
import io.claviger.server.http.route.Access;
import io.claviger.server.http.route.Call;
import io.claviger.server.http.route.Refusal;
import io.claviger.server.limits.Backlog;
import io.claviger.server.limits.Places;
import io.claviger.server.limits.RelayedClients;
import io.claviger.server.security.Guard;
import io.claviger.server.security.PasswordCheck;
import io.claviger.server.security.PasswordCheck.Judgement;
import io.claviger.server.security.TrustedProxies;
import io.javalin.config.RoutesConfig;
import io.javalin.http.Context;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.server.ConnectionMetaData;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Refuses requests over the connection limit, requests of foreign web pages, and requests without the right password
 * or certificate. Finds the {@link Caller} of each other request, because clients may share a proxy's connection.
 * The pages are refused before the password is checked. Otherwise they could guess passwords through a user's browser.
 */
final class RequestFilter {
    private static final Logger log = LoggerFactory.getLogger(RequestFilter.class);

    /** The attribute of a connection with the client that has last proved its identity on it. */
    private static final String PROVED_BY = "claviger.provedBy";

    private final Routes routes;
    private final Backlog backlog;
    private final TrustedProxies proxies;
    private final Optional<PasswordCheck> password;
    private final CrossSite crossSite;
    private final boolean identities;

    RequestFilter(Routes routes, Guard guard, TrustedProxies proxies) {
        this.proxies = proxies;
        this.routes = routes;
        this.backlog = guard.backlog();
        this.password = guard.password();
        this.identities = guard.access().isPresent();
        this.crossSite = new CrossSite(password.isPresent());
    }

    void register(RoutesConfig javalin) {
        javalin.before(this::begin);
        javalin.before(RequestFilter::checkPlace);
        javalin.before(this::checkSite);
        javalin.before(this::checkPassword);
        javalin.before(this::challengeStranger);
    }

    private void begin(Context context) {
        Routes.Target target = routes.find(context.path());
        ConnectionMetaData connection = connection(context);
        InetAddress client = forwarded(context).orElseGet(() -> peer(connection));
        Places.Place place = HttpConnections.placeOf(connection);
        boolean fits = place != null && place.countFor(new InetSocketAddress(client, 0));
        new Call(target.api(), target.access(), client, fits ? place : null).attachTo(context);
        target.api().headers().forEach(context::header);
    }

    private Optional<InetAddress> forwarded(Context context) {
        List<String> lines = Call.jetty(context).getHeaders().getValuesList(HttpHeader.X_FORWARDED_FOR);
        return lines.isEmpty() ? Optional.empty() : proxies.clientBehind(peer(connection(context)), lines);
    }

    /** Returns the address that has connected to this node, or to the node that relays the connection. */
    private static InetAddress peer(ConnectionMetaData connection) {
        InetSocketAddress remote = (InetSocketAddress) connection.getRemoteSocketAddress();
        return RelayedClients.find(remote).orElseGet(remote::getAddress);
    }

    /** A connection over the limit gets one answer. */
    private static void checkPlace(Context context) {
        Call call = Call.of(context);
        if (!call.hasPlace()) {
            context.header("Connection", "close");
            if (call.access() != Access.PROBE) {
                refuse(context, Refusal.TOO_MANY_CONNECTIONS);
            }
        }
    }

    private void checkSite(Context context) {
        // A trusted proxy publishes a listener on loopback under names of its own.
        SocketAddress local =
                forwarded(context).isPresent() ? null : connection(context).getLocalSocketAddress();
        crossSite.refusal(context.req(), local, isPrivate(context)).ifPresent(reason -> refuse(context, reason));
    }

    private void checkPassword(Context context) {
        if (password.isEmpty()) {
            Call.of(context).identified(Caller.UNRESTRICTED);
        } else if (Call.of(context).access().needsPassword()) {
            identify(context, password.get());
        }
    }

    /** A header without the right password never falls through to the certificate. */
    private void identify(Context context, PasswordCheck check) {
        String header = context.header("Authorization");
        if (header == null) {
            check.byCertificate(ClientCertificates.of(connection(context)))
                    .ifPresent(caller -> accept(context, caller));
            return;
        }
        byte[] attempt = Credentials.password(header, identities || isPrivate(context));
        if (attempt == null) {
            return;
        }
        // Once a connection has sent the right password, wrong attempts of other clients do not delay its requests.
        // A proxy may give the connection to another client, which must not guess without a delay.
        Call call = Call.of(context);
        check.recognize(call.place(), attempt)
                .filter(caller -> call.client().equals(connection(context).getAttribute(PROVED_BY)))
                .ifPresentOrElse(caller -> accept(context, caller), () -> judge(context, check, attempt));
    }

    private void judge(Context context, PasswordCheck check, byte[] attempt) {
        Judgement judgement = check.judge(Call.of(context).client(), attempt);
        Executor later =
                CompletableFuture.delayedExecutor(judgement.delayNanos(), TimeUnit.NANOSECONDS, Call.threads(context));
        context.future(() -> CompletableFuture.runAsync(() -> reveal(context, judgement), later));
    }

    private static void reveal(Context context, Judgement judgement) {
        switch (judgement.verdict()) {
            case RIGHT -> accept(context, judgement.caller());
            case TOO_MANY -> refuse(context, Refusal.TOO_MANY_ATTEMPTS);
            case WRONG -> log.warn("Wrong password from {}", Call.of(context).ip());
        }
    }

    private static void accept(Context context, Caller caller) {
        if (!Call.of(context).place().identified(caller)) {
            refuse(context.header("Connection", "close"), Refusal.TOO_MANY_CONNECTIONS);
            return;
        }
        Call.of(context).identified(caller);
        connection(context).setAttribute(PROVED_BY, Call.of(context).client());
    }

    /** Refuses each request that needs an identity, and has proved none. */
    private void challengeStranger(Context context) {
        Call call = Call.of(context);
        if (call.access().needsPassword() && !call.isIdentified()) {
            context.header("WWW-Authenticate", challenge(context));
            context.future(() -> DiscardedBody.of(Call.jetty(context), backlog)
                    .thenRun(() -> refuse(context, Refusal.UNAUTHORIZED)));
        }
    }

    /** Many clients send their password only after a challenge (H9). */
    private static String challenge(Context context) {
        if (!isPrivate(context)) {
            return "Basic realm=\"Restricted\"";
        }
        // The console has its own form for the password. The scheme Basic would make the browser show another.
        return CrossSite.isOfConsole(context.req())
                ? "Bearer realm=\"Restricted\""
                : "Basic realm=\"Restricted\", charset=\"UTF-8\"";
    }

    private static void refuse(Context context, Refusal reason) {
        Call.of(context).api().refusal(reason).refuse(context);
    }

    private static boolean isPrivate(Context context) {
        return Call.of(context).access() == Access.PRIVATE;
    }

    private static ConnectionMetaData connection(Context context) {
        return Call.jetty(context).getConnectionMetaData();
    }
}
