/**
 * Holds a lock for the work of a {@code Mono}, a {@code Flux} or a coroutine. Start with
 * {@link io.claviger.spring.internal.reactive.ReactiveLockOperator}. Internal; may change in any release.
 */
@NullMarked
package io.claviger.spring.internal.reactive;

import org.jspecify.annotations.NullMarked;
