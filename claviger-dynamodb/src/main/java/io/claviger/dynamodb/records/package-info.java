/**
 * The key-value store in the layout dynalock. Start with {@link io.claviger.dynamodb.records.DynamoKeyValueBackend}.
 *
 * <p>Internal; may change in any release.
 */
@NullMarked
package io.claviger.dynamodb.records;

import org.jspecify.annotations.NullMarked;
