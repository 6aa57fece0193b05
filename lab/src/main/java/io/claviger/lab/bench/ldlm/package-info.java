/** Benchmarks of LDLM's protocols, gRPC and REST. */
@NullMarked
package io.claviger.lab.bench.ldlm;

import org.jspecify.annotations.NullMarked;
