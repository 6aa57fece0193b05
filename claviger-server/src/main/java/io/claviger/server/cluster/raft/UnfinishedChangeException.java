package io.claviger.server.cluster.raft;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** A change of members that has not succeeded, but may still take effect. After any other failure, the members are unchanged. */
public final class UnfinishedChangeException extends IOException {
    private static final long serialVersionUID = 1L;

    private final boolean inLog;

    private UnfinishedChangeException(String message, boolean inLog, @Nullable Throwable cause) {
        super(message, cause);
        this.inLog = inLog;
    }

    static UnfinishedChangeException unconfirmed() {
        return new UnfinishedChangeException(MemberChanger.UNCONFIRMED, true, null);
    }

    static UnfinishedChangeException deposed(@Nullable Throwable cause) {
        return new UnfinishedChangeException(MemberChanger.DEPOSED, false, cause);
    }

    /** Returns true if the change is in the log and cannot be undone, and false if the leader has changed and that is unknown. */
    public boolean isInLog() {
        return inLog;
    }
}
