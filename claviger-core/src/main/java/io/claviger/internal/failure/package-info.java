/**
 * The typed reasons of failures, so that no code has to read a message. It needs nothing of the API. Start with
 * {@link Reasons}.
 *
 * <p>Internal; may change in any release.
 */
@NullMarked
package io.claviger.internal.failure;

import org.jspecify.annotations.NullMarked;
