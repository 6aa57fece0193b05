/**
 * Reads the settings of a locked method, and begins its calls and run-once jobs. Start with
 * {@link io.claviger.spring.internal.method.LockedMethod}. Internal; may change in any release.
 */
@NullMarked
package io.claviger.spring.internal.method;

import org.jspecify.annotations.NullMarked;
