/**
 * Serves LDLM's REST API over HTTP, with Javalin on Jetty. {@code RestApi} has the endpoints, and
 * {@link io.claviger.server.ldlm} implements the requests. The resource {@code openapi.json} describes the API for
 * clients.
 *
 * <p>Internal; may change in any release.
 */
@NullMarked
package io.claviger.server.http;

import org.jspecify.annotations.NullMarked;
