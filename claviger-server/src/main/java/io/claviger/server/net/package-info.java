/**
 * The parts that all listeners share: their interface {@link io.claviger.server.net.Front}, event loops and socket
 * options.
 *
 * <p>Internal; may change in any release.
 */
@NullMarked
package io.claviger.server.net;

import org.jspecify.annotations.NullMarked;
