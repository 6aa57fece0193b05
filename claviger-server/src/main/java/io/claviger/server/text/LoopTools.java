package io.claviger.server.text;

import io.claviger.server.sequencer.BulkOwnerKeyGenerator;

/** Reusable objects that the connections of one event loop share. Only one connection uses them at a time. */
record LoopTools(Request request, LineWriter writer, BulkOwnerKeyGenerator keys) {
    LoopTools() {
        this(new Request(), new LineWriter(), new BulkOwnerKeyGenerator());
    }
}
