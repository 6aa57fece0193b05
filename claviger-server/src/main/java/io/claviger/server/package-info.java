/**
 * The server. A {@link io.claviger.server.Sequencer} puts all commands into one order, and a front for each protocol
 * translates requests into commands. Start with {@link io.claviger.server.ClavigerServer}.
 *
 * <p>The classes that start and configure a server are for users. All others are internal, and may change in any
 * release.
 */
@NullMarked
package io.claviger.server;

import org.jspecify.annotations.NullMarked;
