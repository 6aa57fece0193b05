/** Measures a durable server with many locks, records and sessions. Start with {@code ScaleRun}. */
@NullMarked
package io.claviger.lab.bench.scale;

import org.jspecify.annotations.NullMarked;
