/**
 * The commands {@code claviger access}, which edit and explain an access file. They need no server.
 *
 * <p>Internal; may change in any release.
 */
@NullMarked
package io.claviger.cli.access;

import org.jspecify.annotations.NullMarked;
