/**
 * The statements of receipts, which {@code Receipts} and the starter for Spring Boot share. Start with
 * {@link io.claviger.fence.internal.RunReceipt}. Internal; may change in any release.
 */
@NullMarked
package io.claviger.fence.internal;

import org.jspecify.annotations.NullMarked;
