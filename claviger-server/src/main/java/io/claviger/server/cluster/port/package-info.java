/**
 * The connections between the nodes of a cluster. They carry queries, the calls of Raft, and tunnels.
 *
 * <p>Internal; may change in any release.
 */
@NullMarked
package io.claviger.server.cluster.port;

import org.jspecify.annotations.NullMarked;
