/**
 * Declares commands and their options. Reads options from the command line, the environment and configuration files,
 * and explains wrong ones. Start with {@link io.claviger.cli.options.CommandSpecFactory} and
 * {@link io.claviger.cli.options.OptionSources}.
 *
 * <p>Internal; may change in any release.
 */
@NullMarked
package io.claviger.cli.options;

import org.jspecify.annotations.NullMarked;
