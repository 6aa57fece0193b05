package io.claviger.server.text;

import io.claviger.engine.Event;
import io.claviger.engine.Rejection;
import java.util.Locale;

/** Translates the engine's reasons for a rejection into texts of this protocol. */
final class TextRejectionFormatter {
    static final String NOT_ALLOWED = "not allowed";

    private TextRejectionFormatter() {}

    static String of(Event.Reply reply) {
        if (!(reply instanceof Event.Rejected rejected)) {
            return "not held";
        }
        // A denial for a missing role and a denial at a limit have the same text.
        return rejected.denial().isEmpty() ? of(rejected.reason()) : NOT_ALLOWED;
    }

    private static String of(Rejection reason) {
        return switch (reason) {
            case INVALID_NAME -> "invalid lock name";
            case INVALID_CAPACITY -> "invalid size";
            case CAPACITY_MISMATCH -> "lock size mismatch";
            case UNKNOWN_SESSION -> "session ended";
            default -> reason.name().toLowerCase(Locale.ROOT).replace('_', ' ');
        };
    }
}
