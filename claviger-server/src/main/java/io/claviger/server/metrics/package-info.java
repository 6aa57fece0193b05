/**
 * Counts what the engine does. {@link io.claviger.server.metrics.LockMetrics} has the counters, and
 * {@link io.claviger.server.metrics.PrometheusLockMeters} registers them for Prometheus.
 *
 * <p>Internal; may change in any release.
 */
@NullMarked
package io.claviger.server.metrics;

import org.jspecify.annotations.NullMarked;
