/**
 * Puts the commands of all listeners into one order, and applies them to the engine. Start with
 * {@link io.claviger.server.sequencer.CommandSequencer}.
 *
 * <p>Internal; may change in any release.
 */
@NullMarked
package io.claviger.server.sequencer;

import org.jspecify.annotations.NullMarked;
