package io.claviger.server.text;

import io.claviger.server.sequencer.OwnerKeys;

/** Reusable objects that the connections of one event loop share. Only one connection uses them at a time. */
record LoopTools(Request request, LineWriter writer, OwnerKeys keys) {
    LoopTools() {
        this(new Request(), new LineWriter(), new OwnerKeys());
    }
}
