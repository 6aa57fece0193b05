/**
 * Starts and configures a server. A listener for each protocol translates requests into commands, and a
 * {@link io.claviger.server.sequencer.CommandSequencer} puts them into one order. Start with {@link io.claviger.server.ClavigerServer}.
 *
 * <p>The classes that start and configure a server are for users. All others are internal, and may change in any
 * release.
 */
@NullMarked
package io.claviger.server;

import org.jspecify.annotations.NullMarked;
