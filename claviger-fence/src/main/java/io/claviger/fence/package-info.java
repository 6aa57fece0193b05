/**
 * Guards for databases and services. They refuse the writes of a holder that has lost its lock without noticing it.
 * Start with {@link io.claviger.fence.FencedDataSource}.
 */
@NullMarked
package io.claviger.fence;

import org.jspecify.annotations.NullMarked;
