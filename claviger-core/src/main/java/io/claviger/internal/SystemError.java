package io.claviger.internal;

import java.io.IOException;
import java.net.ConnectException;
import java.util.Locale;

/** An error of the operating system that the JDK tells only by the message of an exception, which is read here alone. */
public enum SystemError {
    /** {@code ECONNREFUSED}: no program listens at the address. */
    CONNECTION_REFUSED,
    /** {@code EADDRNOTAVAIL}: the address is not one of this host. */
    ADDRESS_NOT_AVAILABLE,
    /** {@code EPIPE}: the reader has closed the pipe, as {@code head} does. */
    BROKEN_PIPE,
    /** {@code ENOENT} at the start of a process: the program or its interpreter is missing. */
    NO_SUCH_PROGRAM,
    /** Any other error, or one whose message the system has translated. */
    OTHER;

    /** Returns the error behind an exception of a socket, a stream or the start of a process. */
    public static SystemError of(IOException failure) {
        String text = String.valueOf(failure.getMessage());
        // Newer JDKs write the second form.
        if (text.contains("error=2,") || text.contains("error: 2 (")) {
            return NO_SUCH_PROGRAM;
        }
        if (failure instanceof ConnectException && text.toLowerCase(Locale.ROOT).contains("refused")) {
            return CONNECTION_REFUSED;
        }
        if (text.contains("assign requested address")) {
            return ADDRESS_NOT_AVAILABLE;
        }
        return text.contains("Broken pipe") ? BROKEN_PIPE : OTHER;
    }
}
