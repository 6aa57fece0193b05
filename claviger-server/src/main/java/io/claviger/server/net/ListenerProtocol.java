package io.claviger.server.net;

import io.claviger.internal.failure.Reasons;
import java.util.Locale;

/** The protocol of a listener. {@link Reasons} attaches it to the exception of a listener that cannot open its port. */
public enum ListenerProtocol {
    TEXT,
    GRPC,
    HTTP;

    /** Returns the protocol of the listener with this {@link Front#name}. */
    public static ListenerProtocol named(String name) {
        return valueOf(name.toUpperCase(Locale.ROOT));
    }
}
