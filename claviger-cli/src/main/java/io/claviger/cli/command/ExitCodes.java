package io.claviger.cli.command;

import io.claviger.RejectedException;
import io.claviger.internal.failure.AccessDenialReason;
import io.claviger.internal.failure.Reasons;

/** The exit statuses of the commands. The commands under a lock rarely use the numbers above 100. */
public final class ExitCodes {
    /** A wrong command line, environment variable or configuration file. */
    public static final int USAGE = 2;

    /** A run-once job has succeeded, but its record does not show it. It may run again. */
    public static final int NOT_RECORDED = 120;

    /** A run-once job has used all its attempts without a success. */
    public static final int NO_ATTEMPT_LEFT = 121;

    /** A lock was lost while it was held. */
    public static final int LOST = 122;

    /** A lock was not granted: it is held by others, or was refused. */
    public static final int NOT_GRANTED = 123;

    /** The command was stopped at its time limit. The program {@code timeout} has the same status. */
    public static final int TIMED_OUT = 124;

    /** The server or the table could not be reached, or refused the client. Also for its identity's roles and limits. */
    public static final int NO_SERVER = 125;

    private ExitCodes() {}

    /**
     * Returns the status for a refused request. A missing role or a reached limit is no {@link #NOT_GRANTED}, which
     * scripts take for "busy".
     */
    public static int of(RejectedException refusal) {
        return Reasons.has(refusal, AccessDenialReason.ROLE) || Reasons.has(refusal, AccessDenialReason.LIMIT)
                ? NO_SERVER
                : NOT_GRANTED;
    }
}
