@NullMarked
package io.claviger.lab.bench.dynamodb;

import org.jspecify.annotations.NullMarked;
