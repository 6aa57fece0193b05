/**
 * The state of each node, for the log, the clients, the console and the metrics.
 *
 * <p>{@link io.claviger.server.cluster.survey.NodeSurvey} collects the facts, and
 * {@link io.claviger.server.cluster.survey.Census} judges them.
 *
 * <p>Internal; may change in any release.
 */
@NullMarked
package io.claviger.server.cluster.survey;

import org.jspecify.annotations.NullMarked;
