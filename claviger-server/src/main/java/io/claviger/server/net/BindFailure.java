package io.claviger.server.net;

import java.io.IOException;
import java.util.Locale;

/** The reason why an address cannot be bound. */
public enum BindFailure {
    /** Another socket listens on the address. */
    ADDRESS_IN_USE,
    /** The user may not listen on the port. */
    PERMISSION_DENIED,
    /** Any other reason. */
    OTHER;

    /**
     * Translates the exception of a bind. The JDK throws the same class for all reasons and has no error number, so only
     * the text of the operating system distinguishes them.
     */
    public static BindFailure of(IOException failed) {
        String text = String.valueOf(failed.getMessage()).toLowerCase(Locale.ROOT);
        if (text.contains("already in use")) {
            return ADDRESS_IN_USE;
        }
        return text.contains("permission denied") ? PERMISSION_DENIED : OTHER;
    }
}
