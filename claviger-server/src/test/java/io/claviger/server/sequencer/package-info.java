/** Tests of the sequencer. */
@NullMarked
package io.claviger.server.sequencer;

import org.jspecify.annotations.NullMarked;
