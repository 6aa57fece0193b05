/** Benchmarks of the engine alone: speed, memory and pauses. */
@NullMarked
package io.claviger.lab.bench.engine;

import org.jspecify.annotations.NullMarked;
