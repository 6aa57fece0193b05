/**
 * Relays the clients of a follower to the leader.
 *
 * <p>Internal; may change in any release.
 */
@NullMarked
package io.claviger.server.cluster.relay;

import org.jspecify.annotations.NullMarked;
