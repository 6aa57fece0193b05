/**
 * The native protocol between clients and servers. Clients send frames of requests, and servers send frames of
 * responses.
 *
 * <p>Most requests and responses are commands and events of the engine ({@link io.claviger.engine.Command},
 * {@link io.claviger.engine.Event}). This package adds the start and the end of a connection, and queries that change
 * nothing. Start reading at {@link io.claviger.wire.Request}. {@code docs/protocol.md} specifies the bytes.
 * {@link io.claviger.wire.ProtocolTexts} has the texts that programs read.
 *
 * <p>Internal; may change in any release.
 */
@NullMarked
package io.claviger.wire;

import org.jspecify.annotations.NullMarked;
