/** Injects faults into a server or a cluster, and checks the rules of the specification. {@code lab/crash} runs it. */
@NullMarked
package io.claviger.lab.crash;

import org.jspecify.annotations.NullMarked;
