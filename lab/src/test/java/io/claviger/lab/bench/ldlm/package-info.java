@NullMarked
package io.claviger.lab.bench.ldlm;

import org.jspecify.annotations.NullMarked;
