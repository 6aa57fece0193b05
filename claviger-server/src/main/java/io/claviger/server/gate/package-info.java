/**
 * Checks the permissions and limits of identities. Every front reaches the engine through one
 * {@link io.claviger.server.gate.AuthorizationGate}. Internal; may change in any release.
 */
@NullMarked
package io.claviger.server.gate;

import org.jspecify.annotations.NullMarked;
