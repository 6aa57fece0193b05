package io.claviger.server.text;

/** The limits of the text protocol. */
final class TextLimits {
    /**
     * The longest line in bytes, without its line end. Also the limit for data that a client sends while its lock
     * request waits.
     */
    static final int MAX_LINE = 64 * 1024;

    /** The longest line before the password is accepted. The longest password fits. */
    static final int MAX_PASSWORD_LINE = 4 * 1024 + 16;

    /** The longest id of a request, in characters. */
    static final int MAX_ID = 256;

    /** How many requests of one connection may wait in session mode. */
    static final int MAX_WAITING = 65_536;

    /**
     * The limits for responses that a client has not read, in bytes. Above the high mark, the server stops reading from
     * the client. Below the low mark, it continues.
     */
    static final int HIGH_WATER = 64 * 1024;

    static final int LOW_WATER = 32 * 1024;

    /** In the middle of a batch, responses are written when they reach this length in bytes. */
    static final int BATCH_BYTES = 64 * 1024;

    /** How long a client may leave its responses unread before the connection is closed. */
    static final long MAX_UNREAD_MILLIS = 5_000;

    /**
     * After the last response, the server continues to read and discards the input, so that a reset does not destroy
     * the response. These are the limits of time and bytes for that.
     */
    static final long LINGER_MILLIS = 2_000;

    static final int LINGER_BYTES = 1024 * 1024;

    /**
     * How long the engine may take to reply to a command. After that, the client is notified that the outcome is
     * unknown.
     */
    static final long REPLY_TIMEOUT_MILLIS = 3_000;

    /** How many commands of one connection may be pending. Above this, the server stops reading from the client. */
    static final int MAX_PENDING_COMMANDS = 1_024;

    /** How often a half-closed connection that keeps its lock is checked. */
    static final long HALF_CLOSED_CHECK_MILLIS = 500;

    /** How long a client may take to send its password. */
    static final long PASSWORD_TIMEOUT_MILLIS = 30_000;

    private TextLimits() {}
}
