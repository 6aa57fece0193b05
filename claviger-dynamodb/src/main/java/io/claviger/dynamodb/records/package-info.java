/**
 * The key-value store in the layouts native and dynalock. Start with
 * {@link io.claviger.dynamodb.records.DynamoKeyValueBackend}.
 *
 * <p>Internal; may change in any release.
 */
@NullMarked
package io.claviger.dynamodb.records;

import org.jspecify.annotations.NullMarked;
