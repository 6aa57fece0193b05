/** The parts that the benchmarks and fault tests share. Each tool has a package below this one. */
@NullMarked
package io.claviger.lab;

import org.jspecify.annotations.NullMarked;
