/** Benchmarks of the engine alone: speed and memory. */
@NullMarked
package io.claviger.lab.bench.engine;

import org.jspecify.annotations.NullMarked;
