package io.claviger.client;

import io.claviger.engine.Command;
import io.claviger.engine.Origin;
import io.claviger.engine.OwnerKey;
import io.claviger.spi.SendTime;
import java.util.concurrent.CompletableFuture;

/** Sends requests to the server, over whichever connection there is. Thread-safe. */
interface RequestSender {

    SendTime now();

    /** Returns a future for a response. An operation calls this first, so a stack overflow happens before anything has changed. */
    <T> CompletableFuture<T> newFuture();

    /** Sends a request that is applied once. The response may arrive before this method returns. */
    void submit(PendingRequest request);

    /** Sends a command that is applied once. The response may arrive before this method returns. */
    default void submit(Command command, PendingRequest.ResponseHandler handler) {
        submit(new PendingRequest(command, handler, now()));
    }

    /** Releases a grant that the caller never used. */
    default void releaseUnused(OwnerKey unused) {
        submit(new Command.Release(Origin.NONE, unused, true), PendingRequest.IGNORED);
    }

    /**
     * Removes a request from the queue. Returns false if it was already sent, or has not reached the queue yet. A request that was
     * sent {@linkplain FrameWindow early} counts as unsent, and is undone.
     */
    boolean removeUnsent(PendingRequest request);

    /** Adds a heartbeat to the next frame. Does nothing without a connection. */
    void heartbeat();

    /** Returns whether a connection takes requests now. */
    boolean isReady();

    /** Returns the latest reason why no connection was possible, in one line. */
    String lastError();
}
