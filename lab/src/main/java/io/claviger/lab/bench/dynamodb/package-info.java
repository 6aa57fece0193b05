/** Benchmarks of locks on DynamoDB, and of awslabs' client for comparison. */
@NullMarked
package io.claviger.lab.bench.dynamodb;

import org.jspecify.annotations.NullMarked;
