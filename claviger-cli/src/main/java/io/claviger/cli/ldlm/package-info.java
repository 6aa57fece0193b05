/**
 * {@link io.claviger.cli.ldlm.LdlmLock}, the replacement for LDLM's {@code ldlm-lock}. Its options, output and exit
 * statuses are those of the original. It uses no third-party library, so that it starts quickly.
 *
 * <p>Internal; may change in any release.
 */
@NullMarked
package io.claviger.cli.ldlm;

import org.jspecify.annotations.NullMarked;
