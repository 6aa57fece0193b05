/**
 * {@code claviger schema}, which prints the SQL for a PostgreSQL database.
 *
 * <p>Internal; may change in any release.
 */
@NullMarked
package io.claviger.cli.schema;

import org.jspecify.annotations.NullMarked;
