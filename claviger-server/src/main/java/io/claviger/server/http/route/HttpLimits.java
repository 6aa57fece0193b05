package io.claviger.server.http.route;

import java.time.Duration;

/** The limits of the HTTP front. */
public final class HttpLimits {
    /**
     * The maximum length of a body, in bytes. It fits a name of 65,536 characters, each written as an escape of six
     * characters, and the other fields.
     */
    public static final int MAX_BODY_BYTES = 512 * 1024;

    /**
     * The maximum length of the request line with the headers, in bytes. It fits a password of 4 KiB in Base64, and the
     * cookies of a browser.
     */
    public static final int MAX_HEADER_BYTES = 16 * 1024;

    /** The limit of the headers and trailers of a request. Each takes about 150 bytes, however short it is. */
    public static final int MAX_HEADERS = 100;

    /** The approximate memory of a connection before its first request. */
    public static final int NEW_CONNECTION_BYTES = 3 * 1024;

    /** The approximate memory of a connection with usual headers, between two requests. */
    public static final int CONNECTION_BYTES = 5 * 1024;

    /** The length up to which the request line with the headers is usual. */
    public static final int USUAL_HEADER_BYTES = 512;

    /** Bodies up to this length are exempt from the limit that {@link RequestBodyReader} sets for requests in progress. */
    public static final int USUAL_BODY_BYTES = 1024;

    /** The length up to which a response is sent in one piece, and is not counted. */
    public static final int SHORT_RESPONSE_BYTES = 8 * 1024;

    /** The approximate memory of a request that has not arrived whole, with its buffer. */
    public static final int UNFINISHED_BYTES = 12 * 1024;

    /** The limit of REST sessions. When it is reached, a new session replaces a session without locks. */
    public static final int MAX_SESSIONS = 10_000;

    /** The time from the first byte of a request to its last, and from a new connection to its first request. */
    public static final Duration ARRIVAL_TIMEOUT = Duration.ofSeconds(20);

    /** How long a connection may be silent before it is closed. */
    public static final Duration IDLE_TIMEOUT = Duration.ofSeconds(60);

    /** How long a request waits for the engine. After that, its outcome counts as unknown. */
    public static final Duration ENGINE_TIMEOUT = Duration.ofSeconds(3);

    /** How long pending requests may take when the server closes. */
    public static final Duration CLOSE_TIMEOUT = Duration.ofMillis(500);

    /** How many connections may wait in the kernel until the server accepts them. */
    public static final int BACKLOG = 4_096;

    /** The limit of threads for requests. Threads wait only for clients that do not read a long response. */
    public static final int MAX_THREADS = 200;

    private HttpLimits() {}
}
