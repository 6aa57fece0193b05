/**
 * Serves the HTTP port, with Javalin on Jetty: the HTTP API for locks and records, the admin API, the console, the health
 * checks, the metrics, and LDLM's REST API. {@code LockApi} has the endpoints for locks, which
 * {@link io.claviger.server.requests} implements. {@code RestApi} has those of LDLM, which {@link io.claviger.server.ldlm}
 * implements. Three OpenAPI files among the resources describe the APIs for clients.
 *
 * <p>Internal; may change in any release.
 */
@NullMarked
package io.claviger.server.http;

import org.jspecify.annotations.NullMarked;
