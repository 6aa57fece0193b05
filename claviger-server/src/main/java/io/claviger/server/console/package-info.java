/**
 * The data of the console: searches the engine's state, and puts it into the form of the admin API. Start with
 * {@link io.claviger.server.console.Console}.
 *
 * <p>Internal; may change in any release.
 */
@NullMarked
package io.claviger.server.console;

import org.jspecify.annotations.NullMarked;
