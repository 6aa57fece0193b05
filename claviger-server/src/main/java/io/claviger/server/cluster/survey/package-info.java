/**
 * The state of each node, for the log, the clients, the console and the metrics.
 *
 * <p>{@link io.claviger.server.cluster.survey.ClusterHealthMonitor} collects the reports of the nodes, and
 * {@link io.claviger.server.cluster.survey.ClusterHealth} evaluates them.
 *
 * <p>Internal; may change in any release.
 */
@NullMarked
package io.claviger.server.cluster.survey;

import org.jspecify.annotations.NullMarked;
