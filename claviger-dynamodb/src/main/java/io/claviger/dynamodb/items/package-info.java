/**
 * The items of a table: what each layout stores for a name, a grant or a record, and the writes that change it. Nothing
 * here sends a request. Start with {@link io.claviger.dynamodb.items.LockItemLayout}.
 *
 * <p>Internal; may change in any release.
 */
@NullMarked
package io.claviger.dynamodb.items;

import org.jspecify.annotations.NullMarked;
