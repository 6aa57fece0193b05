/**
 * Finds the locked methods, intercepts their calls, and orders the lock among other advice. Start with
 * {@link io.claviger.spring.internal.advice.LockedInterceptor}. Internal; may change in any release.
 */
@NullMarked
package io.claviger.spring.internal.advice;

import org.jspecify.annotations.NullMarked;
