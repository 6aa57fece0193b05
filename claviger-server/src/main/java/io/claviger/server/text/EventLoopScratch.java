package io.claviger.server.text;

import io.claviger.server.sequencer.BulkOwnerKeyGenerator;

/** Reusable objects that the connections of one event loop share. Only one connection uses them at a time. */
record EventLoopScratch(ParsedRequestLine request, ResponseLineWriter writer, BulkOwnerKeyGenerator keys) {
    EventLoopScratch() {
        this(new ParsedRequestLine(), new ResponseLineWriter(), new BulkOwnerKeyGenerator());
    }
}
