package io.claviger.client;

import io.claviger.LossReason;
import io.claviger.engine.OwnerKey;
import io.claviger.spi.SendTime;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Receives a session's events about grants and waiting requests, on the loop. Only {@link #held} is called under the session's monitor. */
interface SessionListener {

    /** Returns the owner keys of all held grants. A new connection queries the server which of them are still held. */
    List<OwnerKey> held();

    /** Returns whether there is a grant. Takes constant time. */
    boolean holds();

    /** Returns whether a request for a lock is not granted yet. Takes constant time. */
    boolean awaitsGrant();

    /** Returns whether a job's success is still being written under a grant of the session (O28). */
    default boolean guardsWrite() {
        return false;
    }

    /**
     * Called when a new connection continues the session. Waiting requests must be sent again, because notifications sent without a
     * connection are lost.
     */
    void attached();

    /**
     * Called when a waiting request was granted.
     *
     * @param sent when the newest frame that the server applied before the grant was sent; null = unknown
     * @return false if the request has already ended, so that the grant must be released
     */
    boolean granted(OwnerKey key, long token, @Nullable SendTime sent);

    /** Called when the server has withdrawn a waiting request, because the client's identity has lost the role. */
    default void dismissed(OwnerKey key, String denial) {}

    /** Called when a grant is lost. */
    void lost(OwnerKey key, LossReason reason);

    /** Called when the session and all its grants have ended. Waiting requests must be sent again, in the next session. */
    void sessionEnded(LossReason reason);

    /** Called when no session could be opened for too long. Waiting requests fail, unless they outlast a failover. */
    void unreachable(PendingRequest.Failure failure);
}
