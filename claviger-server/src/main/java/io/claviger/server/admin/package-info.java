/**
 * The data for operators: the status of the server, its metrics for Prometheus, and the engine's state in the form of
 * the admin API. Start with {@link io.claviger.server.admin.AdminConsoleService}.
 *
 * <p>Internal; may change in any release.
 */
@NullMarked
package io.claviger.server.admin;

import org.jspecify.annotations.NullMarked;
