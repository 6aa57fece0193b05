/**
 * The client of a table: queues, leases and their renewal. Start with
 * {@link io.claviger.dynamodb.locks.DynamoBackend}, then {@link io.claviger.dynamodb.locks.LockQueue}.
 *
 * <p>Internal; may change in any release.
 */
@NullMarked
package io.claviger.dynamodb.locks;

import org.jspecify.annotations.NullMarked;
