/**
 * The HTTP API for locks and records, which {@link io.claviger.server.requests} implements. Start with
 * {@code LockAndRecordApi}.
 *
 * <p>Internal; may change in any release.
 */
@NullMarked
package io.claviger.server.http.locks;

import org.jspecify.annotations.NullMarked;
