/**
 * A server as a node of a cluster. Three to seven nodes keep the same log, and the leader answers all clients.
 *
 * <p>Start reading at {@link io.claviger.server.cluster.ClusterNode}. The nodes agree on the log by SOFAJRaft,
 * which no other package uses. {@link io.claviger.server.cluster.RaftLog} connects it to the journal and the port.
 *
 * <p>Internal; may change in any release.
 */
@NullMarked
package io.claviger.server.cluster;

import org.jspecify.annotations.NullMarked;
