package io.claviger.ldlm;

import java.util.Locale;

/** A failure of a connection that gRPC and Netty tell only by their messages, which are read here alone. */
enum TransportFailure {
    /** The server does not speak HTTP/2, or responds with a web page. */
    OTHER_PROTOCOL,
    /** The server closed or reset the connection. */
    BROKEN,
    /** Any other failure. */
    OTHER;

    /**
     * Translates the messages of a failed call. Each is the description of its status if there is no such exception.
     *
     * @param ofHttp2 the message of the {@code Http2Exception}
     * @param ofSocket the message of the {@code IOException}
     */
    static TransportFailure of(String ofHttp2, String ofSocket) {
        String http = ofHttp2.toLowerCase(Locale.ROOT);
        if (http.contains("first received frame was not settings")
                || http.contains("http/1.")
                || http.contains("http status code")) {
            return OTHER_PROTOCOL;
        }
        boolean broken =
                ofSocket.startsWith("Network closed") || ofSocket.contains("reset") || ofSocket.contains("roken");
        return broken ? BROKEN : OTHER;
    }
}
