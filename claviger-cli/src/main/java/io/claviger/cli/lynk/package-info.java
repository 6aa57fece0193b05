/**
 * A replacement for {@code lynk}, the command of the Python package of that name. It creates, lists and deletes
 * DynamoDB tables of the layout {@code lynk}. Texts, streams and exit statuses are those of the original.
 *
 * <p>Internal; may change in any release.
 */
@NullMarked
package io.claviger.cli.lynk;

import org.jspecify.annotations.NullMarked;
