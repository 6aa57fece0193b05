/**
 * Locks within one JVM, with the URI scheme {@code local:}. They use the same engine as every server.
 *
 * <p>Internal; may change in any release.
 */
@NullMarked
package io.claviger.local;

import org.jspecify.annotations.NullMarked;
