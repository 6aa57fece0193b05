/**
 * The parts from which each API of the HTTP port is made: routes, calls, bodies and responses. Start with
 * {@code HttpApi}.
 *
 * <p>Internal; may change in any release.
 */
@NullMarked
package io.claviger.server.http.route;

import org.jspecify.annotations.NullMarked;
