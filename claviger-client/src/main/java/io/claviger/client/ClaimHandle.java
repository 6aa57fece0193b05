package io.claviger.client;

import io.claviger.LossReason;
import io.claviger.spi.SendTime;
import org.jspecify.annotations.Nullable;

/**
 * A claim of this client on a name: a waiting request, or the lease that it became. Called on the session's loop,
 * unless a method specifies otherwise.
 */
interface ClaimHandle {

    /** Returns the number of the request. Older requests have smaller numbers. */
    long number();

    boolean isHeld();

    /** Returns whether this is a request, and not a lease. The result never changes. */
    default boolean isRequest() {
        return false;
    }

    /**
     * Called on a new connection. A waiting request is sent again, because the notification of its grant may have been lost with the old
     * connection.
     */
    default void resendIfQueued() {}

    /**
     * Called when the server has granted the request.
     *
     * @param sent the time from which the lease counts; null = unknown
     */
    default void granted(long token, @Nullable SendTime sent) {}

    /** Called when the server has withdrawn the request, because the client's identity has lost the role. */
    default void dismissed(String denial) {}

    /** Called when the grant is lost. */
    void lose(LossReason reason);

    /** Called when the session and all its grants have ended. */
    void sessionEnded(LossReason reason);

    /** Called when no server can be reached. A lease ignores this: it is lost only when its validity ends. */
    default void unreachable(PendingRequest.Failure failure) {}

    /** Called when the client was closed, by any thread. */
    void clientClosed();
}
