/**
 * A server as a node of a cluster. Three to seven nodes keep the same log, and the leader serves all clients.
 *
 * <p>Start reading at {@link io.claviger.server.cluster.ClusterNode}. This package bootstraps a cluster and changes
 * its members. It uses the packages below it, and none of them uses it.
 *
 * <p>Internal; may change in any release.
 */
@NullMarked
package io.claviger.server.cluster;

import org.jspecify.annotations.NullMarked;
