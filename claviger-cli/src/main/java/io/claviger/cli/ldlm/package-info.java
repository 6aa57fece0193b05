/**
 * Replacements for the programs of LDLM, with the options, output and exit statuses of the originals:
 * {@link io.claviger.cli.ldlm.LdlmServer} and {@link io.claviger.cli.ldlm.LdlmLockCli}. The latter loads no third-party
 * library, so that it starts quickly.
 *
 * <p>Internal; may change in any release.
 */
@NullMarked
package io.claviger.cli.ldlm;

import org.jspecify.annotations.NullMarked;
