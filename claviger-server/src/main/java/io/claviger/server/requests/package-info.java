/**
 * Implements the HTTP API's requests for locks and records, without HTTP itself. The detached locks of the native
 * protocol are such requests too. Start with
 * {@link io.claviger.server.requests.LockRequestService}.
 *
 * <p>Internal; may change in any release.
 */
@NullMarked
package io.claviger.server.requests;

import org.jspecify.annotations.NullMarked;
