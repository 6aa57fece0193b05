/**
 * {@code claviger top}, the live view of a server. Start with {@link io.claviger.cli.top.TopCommand}.
 *
 * <p>Internal; may change in any release.
 */
@NullMarked
package io.claviger.cli.top;

import org.jspecify.annotations.NullMarked;
