/**
 * The programs of the distribution. {@link io.claviger.cli.Main} selects one, and {@code ClavigerCommand} lists the commands
 * of {@code claviger}.
 *
 * <p>{@link io.claviger.cli.Main} is for users. All other classes are internal, and may change in any release.
 */
@NullMarked
package io.claviger.cli;

import org.jspecify.annotations.NullMarked;
