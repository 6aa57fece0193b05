/** Benchmarks of the Java client, and of locks on Redis, PostgreSQL, etcd, ZooKeeper and LDLM for comparison. */
@NullMarked
package io.claviger.lab.bench.client;

import org.jspecify.annotations.NullMarked;
