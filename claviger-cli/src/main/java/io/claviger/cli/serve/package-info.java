/**
 * Starts servers, and saves and restores their data. Start with {@link io.claviger.cli.serve.ServeCommand}.
 *
 * <p>Internal; may change in any release.
 */
@NullMarked
package io.claviger.cli.serve;

import org.jspecify.annotations.NullMarked;
