package io.claviger.cli.process;

import io.claviger.internal.failure.OsErrorCode;
import java.io.IOException;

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
        return new CannotRunException("command not found: '" + OneLineEscaper.of(name) + "'" + remark, NOT_FOUND);
    }

    static CannotRunException notExecutable(String name, String reason) {
        return new CannotRunException(
                "cannot execute: '" + OneLineEscaper.of(name) + "': " + OneLineEscaper.of(reason), NOT_EXECUTABLE);
    }

    static CannotRunException windowsLineEnds(String name) {
        return new CannotRunException(
                "cannot execute: '" + OneLineEscaper.of(name)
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
        return errno == ENOENT ? missingInterpreter(name) : notExecutable(name, reason);
    }

    /** Creates the exception for a failure of {@link ProcessBuilder#start}. */
    static CannotRunException of(String name, IOException failure) {
        if (OsErrorCode.of(failure) == OsErrorCode.NO_SUCH_PROGRAM) {
            return missingInterpreter(name);
        }
        return notExecutable(name, OsErrorCode.processStartMessage(failure));
    }

    /** The program was found before, so the missing file is its interpreter. */
    private static CannotRunException missingInterpreter(String name) {
        return notFound(name, " (its interpreter is missing)");
    }

    /** Returns whether a signal came before the start. Then the tool ends as at a signal while it waits: silently. */
    public boolean isCausedBySignal() {
        return status > NOT_FOUND;
    }

    /** Returns whether the command itself is the cause, and neither a signal nor the end of the lock. */
    public boolean isCausedByCommand() {
        return status == NOT_FOUND || status == NOT_EXECUTABLE;
    }

    /** Returns the exit status: 127 if there is no such program, 126 if it cannot be run. */
    public int status() {
        return status;
    }
}
