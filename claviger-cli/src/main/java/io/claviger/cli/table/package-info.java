/**
 * {@code claviger table}: creates, lists and deletes tables in DynamoDB. Start with
 * {@link io.claviger.cli.table.TableBaseCommand}.
 *
 * <p>Internal; may change in any release.
 */
@NullMarked
package io.claviger.cli.table;

import org.jspecify.annotations.NullMarked;
