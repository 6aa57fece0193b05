package io.claviger.ldlm;

import io.grpc.MethodDescriptor;
import io.grpc.Status;

/**
 * Makes single attempts of calls to one server. Connects when necessary, and reconnects after a connection broke.
 * Thread-safe.
 */
interface LdlmWire {
    /**
     * Sends a request. The outcome is reported once, perhaps within this method, in a thread that must not be blocked.
     *
     * @return cancels the call; the outcome is still reported
     */
    <Q, R> Runnable start(MethodDescriptor<Q, R> method, Q request, Outcome<R> callback);

    /** Returns whether a connection is still open. Connections are numbered from 1. */
    boolean isLive(long connection);

    /**
     * Sets the listener for the end of connections, which runs in a thread that must not be blocked. Called once,
     * before any request.
     */
    void onConnectionEnd(ConnectionEnd listener);

    /** Cancels all calls and closes the connection. Waits a short time until it is closed. */
    void close();

    /** Listens for the end of connections. */
    interface ConnectionEnd {
        void ended(long connection);
    }

    /** Receives the outcome of an attempt. */
    interface Outcome<R> {
        /** Reports a response and the connection over which it came. */
        void answered(R response, long connection);

        /**
         * Reports that there is no response.
         *
         * @param sent whether the request may have reached the server
         */
        void failed(Status status, boolean sent);
    }
}
