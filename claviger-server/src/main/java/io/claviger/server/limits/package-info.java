/**
 * Divides the heap and the connections of a server between its clients.
 *
 * <p>Internal; may change in any release.
 */
@NullMarked
package io.claviger.server.limits;

import org.jspecify.annotations.NullMarked;
