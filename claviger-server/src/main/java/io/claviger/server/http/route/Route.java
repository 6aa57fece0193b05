package io.claviger.server.http.route;

import io.javalin.http.Handler;
import io.javalin.http.HandlerType;

/**
 * A row of the table of routes.
 *
 * @param path the pattern for Javalin
 * @param access the same for all methods of a path. A path with a parameter has {@link HttpApi#access()}
 */
public record Route(HandlerType method, String path, RouteAccessLevel access, Handler handler) {}
