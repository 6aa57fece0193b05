/**
 * The base classes of all commands: their connection to a server or a table, their help and their exit statuses. Start with
 * {@link io.claviger.cli.command.CliCommand}.
 *
 * <p>Internal; may change in any release.
 */
@NullMarked
package io.claviger.cli.command;

import org.jspecify.annotations.NullMarked;
