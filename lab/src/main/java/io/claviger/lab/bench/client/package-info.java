/** Benchmarks of the Java client, and of locks on Redis, PostgreSQL, etcd and ZooKeeper for comparison. */
@NullMarked
package io.claviger.lab.bench.client;

import org.jspecify.annotations.NullMarked;
