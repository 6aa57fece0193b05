/**
 * Serves the HTTP port, with Javalin on Jetty. Start with {@code RouteTable}, the table of the three APIs in the packages
 * {@code locks}, {@code admin} and {@code ldlm}. {@code HttpAccessFilter} decides which requests reach them. Three OpenAPI
 * files among the resources describe the APIs for clients.
 *
 * <p>Internal; may change in any release.
 */
@NullMarked
package io.claviger.server.http;

import org.jspecify.annotations.NullMarked;
