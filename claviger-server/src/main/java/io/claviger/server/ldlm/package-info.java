/**
 * Implements the semantics of LDLM. The gRPC front and the REST API translate their calls into calls of an
 * {@link io.claviger.server.ldlm.LdlmSession}. It checks them in LDLM's order, and responds with LDLM's codes and
 * texts.
 *
 * <p>Internal; may change in any release.
 */
@NullMarked
package io.claviger.server.ldlm;

import org.jspecify.annotations.NullMarked;
