/**
 * Serves the text protocol. It is the line protocol of tcpnetlock, byte for byte, with optional parameters that old
 * clients never send. A session mode lets a connection hold many locks, for scripts and for speed. Start with
 * {@link io.claviger.server.text.TextFront}. {@code TextConnection} handles bytes and lines, {@code SingleLockHandler} a
 * connection with one lock, and {@code SessionModeHandler} a connection with many.
 *
 * <p>Internal; may change in any release.
 */
@NullMarked
package io.claviger.server.text;

import org.jspecify.annotations.NullMarked;
