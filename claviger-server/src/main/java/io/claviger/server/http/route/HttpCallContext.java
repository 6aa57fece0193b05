package io.claviger.server.http.route;

import io.claviger.server.access.Caller;
import io.claviger.server.limits.ConnectionLimiter.Slot;
import io.javalin.http.Context;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Objects;
import java.util.concurrent.Executor;
import org.eclipse.jetty.ee10.servlet.ServletContextRequest;
import org.eclipse.jetty.server.Request;
import org.jspecify.annotations.Nullable;

/**
 * The API, client address, connection slot and caller of a request, as the listener has determined them before its
 * route runs.
 */
public final class HttpCallContext {
    private static final String ATTRIBUTE = "claviger.call";

    private final HttpApi api;
    private final RouteAccessLevel access;
    private final InetAddress client;
    private final @Nullable Slot slot;
    private volatile @Nullable Caller caller;

    /** @param slot null if the connection is over the limit */
    public HttpCallContext(HttpApi api, RouteAccessLevel access, InetAddress client, @Nullable Slot slot) {
        this.api = api;
        this.access = access;
        this.client = client;
        this.slot = slot;
    }

    /** Makes this the result of {@link #of}. */
    public void attachTo(Context context) {
        context.attribute(ATTRIBUTE, this);
    }

    /** Returns the call of a request. */
    public static HttpCallContext of(Context context) {
        return Objects.requireNonNull(context.attribute(ATTRIBUTE));
    }

    /** Returns Jetty's object for a request. */
    public static Request jetty(Context context) {
        return ServletContextRequest.getServletContextRequest(context.req());
    }

    /** Returns the threads that may respond to a request. */
    public static Executor threads(Context context) {
        return jetty(context).getContext();
    }

    /** Returns the API to which the path belongs. */
    public HttpApi api() {
        return api;
    }

    /** Returns the checks of the path. */
    public RouteAccessLevel access() {
        return access;
    }

    /** Returns the address under which the client counts in limits, also if it is not connected directly. It has no port. */
    public InetSocketAddress client() {
        return new InetSocketAddress(client, 0);
    }

    /** Returns the IP address of the client, for display. */
    public String ip() {
        return client.getHostAddress();
    }

    /** Returns whether the connection is within the limit. Only a {@link RouteAccessLevel#PROBE} reaches its route otherwise. */
    public boolean hasSlot() {
        return slot != null;
    }

    /** Returns the slot of the connection. */
    public Slot slot() {
        return Objects.requireNonNull(slot, "the connection is over the limit");
    }

    /** Returns the caller. A path that needs no password has none. */
    public Caller caller() {
        return Objects.requireNonNull(caller, "the request has no caller");
    }

    /** Returns whether the request has a caller. */
    public boolean hasCaller() {
        return caller != null;
    }

    /** Records the identity as which the request has authenticated. */
    public void setCaller(Caller authenticated) {
        caller = authenticated;
    }
}
