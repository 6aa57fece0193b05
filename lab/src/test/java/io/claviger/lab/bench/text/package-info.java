@NullMarked
package io.claviger.lab.bench.text;

import org.jspecify.annotations.NullMarked;
