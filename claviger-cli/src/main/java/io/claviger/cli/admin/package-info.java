/**
 * The commands that show and change the state of a server or a cluster, such as {@code claviger ls}. Start with
 * {@link io.claviger.cli.admin.AdminCommand}.
 *
 * <p>Internal; may change in any release.
 */
@NullMarked
package io.claviger.cli.admin;

import org.jspecify.annotations.NullMarked;
