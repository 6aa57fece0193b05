/**
 * The sequencer of a durable server. Commands go into a {@link io.claviger.server.log.ReplicatedLog} before they are
 * applied and get a reply.
 *
 * <p>Start with {@link io.claviger.server.durable.ReplicatedSequencer}.
 *
 * <p>Internal; may change in any release.
 */
@NullMarked
package io.claviger.server.durable;

import org.jspecify.annotations.NullMarked;
