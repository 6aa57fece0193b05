package io.claviger.cli.process;

import java.io.IOException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Thrown if a command could not be started. The message names the command and the reason. Message and exit status are
 * those of a shell.
 */
public final class CannotRunException extends Exception {
    private static final long serialVersionUID = 1L;

    static final int LOCK_ENDED = 122;

    private static final int ENOENT = 2;
    private static final int NOT_EXECUTABLE = 126;
    private static final int NOT_FOUND = 127;

    private final int status;

    private CannotRunException(String message, int status) {
        super(message, null, false, false);
        this.status = status;
    }

    static CannotRunException notFound(String name, String remark) {
        return new CannotRunException("command not found: '" + OneLine.of(name) + "'" + remark, NOT_FOUND);
    }

    static CannotRunException notExecutable(String name, String reason) {
        return new CannotRunException(
                "cannot execute: '" + OneLine.of(name) + "': " + OneLine.of(reason), NOT_EXECUTABLE);
    }

    static CannotRunException windowsLineEnds(String name) {
        return new CannotRunException(
                "cannot execute: '" + OneLine.of(name)
                        + "': the script has Windows line ends (CR LF). Save it with Unix line ends, or run dos2unix",
                NOT_FOUND);
    }

    /** @param status {@link #LOCK_ENDED}, or 128 + n after signal n */
    static CannotRunException notStarted(int status) {
        return new CannotRunException(
                (status == LOCK_ENDED ? "the lock ended" : "a signal arrived") + " before the command started", status);
    }

    /** Creates the exception for a program that the system refused with an error number and its text. */
    static CannotRunException ofErrno(String name, int errno, String reason) {
        // The program was found before, so the missing file is its interpreter.
        return errno == ENOENT ? notFound(name, " (its interpreter is missing)") : notExecutable(name, reason);
    }

    /** Translates a failure of {@link ProcessBuilder#start}. The JDK tells the error number only in the text. */
    static CannotRunException of(String name, IOException failure) {
        String message = String.valueOf((failure.getCause() == null ? failure : failure.getCause()).getMessage());
        Matcher error = Pattern.compile("error[=:] ?(\\d{1,4}),? \\(?([^)]*)").matcher(message);
        return error.find()
                ? ofErrno(name, Integer.parseInt(error.group(1)), error.group(2))
                : notExecutable(name, message);
    }

    /** Returns the exit status: 127 if there is no such program, 126 if it cannot be run. */
    public int status() {
        return status;
    }
}
