/** Locks and records in a PostgreSQL database. */
@NullMarked
package io.claviger.postgresql;

import org.jspecify.annotations.NullMarked;
