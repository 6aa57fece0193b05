/**
 * The server's side of the native protocol ({@link io.claviger.wire}), over TCP and over a Unix domain socket.
 *
 * <p>{@link io.claviger.server.wire.NativeConnection} splits bytes into frames.
 * {@link io.claviger.server.wire.NativeProtocolStream} is the protocol itself, without sockets and threads, so tests
 * drive it directly.
 *
 * <p>Internal; may change in any release.
 */
@NullMarked
package io.claviger.server.wire;

import org.jspecify.annotations.NullMarked;
