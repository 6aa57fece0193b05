package io.claviger.internal.failure;

import java.io.IOException;
import java.net.ConnectException;
import java.net.UnknownHostException;
import java.util.Locale;
import java.util.Optional;

/**
 * An error of the operating system that the JDK reports only in the message of an exception. Only this class parses
 * that message.
 */
public enum OsErrorCode {
    /** {@code ECONNREFUSED}: no program listens at the address. */
    CONNECTION_REFUSED,
    /** {@code EADDRNOTAVAIL}: the address is not one of this host. */
    ADDRESS_NOT_AVAILABLE,
    /** {@code EPIPE}: the reader has closed the pipe, as {@code head} does. */
    BROKEN_PIPE,
    /** {@code ENOENT} at the start of a process: the program or its interpreter is missing. */
    NO_SUCH_PROGRAM,
    /** {@code EIO}, or {@code EBADMSG} and {@code EUCLEAN}, with which ext4 and XFS report their own damage. */
    DAMAGED_STORAGE,
    /** Any other error, or one whose message the system has translated. */
    OTHER;

    /** Returns the error behind an exception of a socket, a file, a stream or the start of a process. */
    public static OsErrorCode of(IOException failure) {
        String text = String.valueOf(failure.getMessage());
        if (text.matches("(?s).*(Input/output error|I/O error|Bad message|Structure needs cleaning)")) {
            return DAMAGED_STORAGE;
        }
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

    /** Returns the system's message for a failed start of a process, without the JDK's error number. For display. */
    public static String processStartMessage(IOException failure) {
        String text = String.valueOf((failure.getCause() == null ? failure : failure.getCause()).getMessage());
        return text.replaceFirst(".*error[=:] ?\\d+,? \\(?([^)]*).*", "$1");
    }

    /** Returns the resolver's message, without the host name; empty if the JDK has left it out. For display. */
    public static Optional<String> resolverMessage(UnknownHostException failure) {
        String text = String.valueOf(failure.getMessage());
        int colon = text.lastIndexOf(": ");
        return colon < 0 ? Optional.empty() : Optional.of(text.substring(colon + 2));
    }

    /** Returns the system's message for a failure of a socket, without Netty's name of the system call. For display. */
    public static String socketMessage(Throwable failure) {
        return String.valueOf(failure.getMessage()).replaceFirst("^\\w+\\(.*\\) failed( with error\\(-\\d+\\))?: ", "");
    }
}
