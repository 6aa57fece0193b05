/**
 * Guards for databases and services. They refuse the writes of a holder that has lost its lock without noticing it.
 * Start with {@link io.claviger.fence.FencedDataSource}. {@link io.claviger.fence.Receipts} lets the work of a job commit exactly once.
 */
@NullMarked
package io.claviger.fence;

import org.jspecify.annotations.NullMarked;
