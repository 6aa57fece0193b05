package io.claviger.cli.command;

/** The explanations in the error messages about a {@code --grace} that does not fit into the lease or the session. */
public final class GraceErrorMessages {
    private static final String REASON =
            ". If the lock cannot be renewed, the command gets the grace to end before the lock does. So ";

    /** Explains {@link ConnectionSettings#isEnoughLease}. */
    public static final String LEASE =
            REASON + "the lease must be longer than the grace. Raise --lease, or lower --grace";

    /** Explains {@link ConnectionSettings#isEnoughSession}. */
    public static final String SESSION =
            REASON + "the session must last twice the grace. Raise --session-ttl, or lower --grace";

    private GraceErrorMessages() {}
}
