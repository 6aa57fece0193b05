/**
 * LDLM's REST API, which {@link io.claviger.server.ldlm} implements. Start with {@code LdlmRestApi}.
 *
 * <p>Internal; may change in any release.
 */
@NullMarked
package io.claviger.server.http.ldlm;

import org.jspecify.annotations.NullMarked;
