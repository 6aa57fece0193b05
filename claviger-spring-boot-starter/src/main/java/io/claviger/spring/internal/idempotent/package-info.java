/**
 * The keys, the requests and the results of methods with {@code @Idempotent}. Internal; may change in any release.
 */
@NullMarked
package io.claviger.spring.internal.idempotent;

import org.jspecify.annotations.NullMarked;
