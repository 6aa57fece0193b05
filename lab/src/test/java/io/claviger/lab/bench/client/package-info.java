@NullMarked
package io.claviger.lab.bench.client;

import org.jspecify.annotations.NullMarked;
