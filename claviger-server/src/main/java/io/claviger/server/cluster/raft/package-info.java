/**
 * The log of a cluster: elections, journal, snapshots, changes of members, and the comparison of the states.
 *
 * <p>Start reading at {@link io.claviger.server.cluster.raft.RaftLog}. No other package uses SOFAJRaft.
 *
 * <p>Internal; may change in any release.
 */
@NullMarked
package io.claviger.server.cluster.raft;

import org.jspecify.annotations.NullMarked;
