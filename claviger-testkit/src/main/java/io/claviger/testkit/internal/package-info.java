/**
 * Support for Claviger's own tests.
 *
 * <p>Internal; may change in any release.
 */
@NullMarked
package io.claviger.testkit.internal;

import org.jspecify.annotations.NullMarked;
