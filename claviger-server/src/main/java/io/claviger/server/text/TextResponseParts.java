package io.claviger.server.text;

import static io.claviger.server.text.ResponseLineWriter.ascii;

import io.claviger.engine.Event;

/** Parts of responses that {@link SingleLockHandler} and {@link SessionModeHandler} have in common. */
final class TextResponseParts {
    static final byte[] TOKEN = ascii(",token:");
    static final byte[] KEY = ascii(",key:");

    private static final byte[] LOST = ascii("lost,name:");
    private static final byte[] EXPIRED = ascii(",reason:expired");
    private static final byte[] REVOKED = ascii(",reason:revoked");
    private static final byte[] RELEASED = ascii(",reason:released");

    private TextResponseParts() {}

    static ResponseLineWriter lost(ResponseLineWriter writer, Event.Lost lost) {
        byte[] reason = switch (lost.reason()) {
            case EXPIRED -> EXPIRED;
            case REVOKED -> REVOKED;
            case RELEASED -> RELEASED;
        };
        return writer.add(LOST)
                .add(LockNameEscaper.escape(lost.name()))
                .add(TOKEN)
                .add(lost.token())
                .add(reason);
    }
}
