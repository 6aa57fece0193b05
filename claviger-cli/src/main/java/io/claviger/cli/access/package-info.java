/** The commands {@code claviger access}, which edit and explain an access file. They need no server. */
@NullMarked
package io.claviger.cli.access;

import org.jspecify.annotations.NullMarked;
