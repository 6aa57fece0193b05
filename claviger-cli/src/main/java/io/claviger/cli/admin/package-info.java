/**
 * The commands that show the locks, sessions and state of a server, and {@code claviger unlock}. Start with
 * {@link io.claviger.cli.admin.ListLocksCommand}.
 *
 * <p>Internal; may change in any release.
 */
@NullMarked
package io.claviger.cli.admin;

import org.jspecify.annotations.NullMarked;
