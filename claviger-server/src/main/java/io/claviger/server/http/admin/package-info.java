/**
 * The console's files, the admin API, the health checks and the metrics. Start with {@code AdminApi}.
 *
 * <p>Internal; may change in any release.
 */
@NullMarked
package io.claviger.server.http.admin;

import org.jspecify.annotations.NullMarked;
