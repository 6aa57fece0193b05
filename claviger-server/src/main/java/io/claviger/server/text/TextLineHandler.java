package io.claviger.server.text;

/**
 * Handles the lines of a connection. The implementations are {@link PasswordLineHandler} for the password, {@link SingleLockHandler} for a
 * single lock, and {@link SessionModeHandler} for many locks. All methods are called on the connection's event loop.
 */
interface TextLineHandler {

    /** Handles a line. The request is valid only during this call. */
    void handleLine(ParsedRequestLine request);

    /** Returns whether the next line has to wait. */
    boolean isBusy();

    /** Returns whether the next line has to wait for other clients, perhaps for a long time. */
    boolean isWaiting();

    /** Returns the longest allowed line in bytes. It is also the limit for lines that are sent before a response. */
    default int maxInput() {
        return TextLimits.MAX_LINE;
    }

    /** Returns the memory of the requests that wait, beyond what the engine counts. */
    default long retainedBytes() {
        return 0;
    }

    /** Called after the last line when the client has closed its sending side. May be called several times. */
    void inputEnded();

    /** Ends the session, because the connection has ended. May be called several times. */
    void connectionEnded();
}
