package io.claviger.server.cluster.raft;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Thrown if a change of members has not succeeded, but may still take effect. After any other failure, the members are
 * unchanged.
 */
public final class UnfinishedMemberChangeException extends IOException {
    private static final long serialVersionUID = 1L;

    private final boolean inLog;

    private UnfinishedMemberChangeException(String message, boolean inLog, @Nullable Throwable cause) {
        super(message, cause);
        this.inLog = inLog;
    }

    static UnfinishedMemberChangeException uncommitted() {
        return new UnfinishedMemberChangeException(MemberChangeCoordinator.UNCOMMITTED, true, null);
    }

    static UnfinishedMemberChangeException deposed(@Nullable Throwable cause) {
        return new UnfinishedMemberChangeException(MemberChangeCoordinator.DEPOSED, false, cause);
    }

    /** Returns true if the change is in the log and cannot be undone, and false if the leader has changed and that is unknown. */
    public boolean isInLog() {
        return inLog;
    }
}
