package io.claviger.ldlm;

import java.util.Locale;

/**
 * The kind of a connection failure that gRPC and Netty report only in the text of their messages. No other class parses
 * these texts.
 */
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
     * @param http2Message the message of the {@code Http2Exception}
     * @param socketMessage the message of the {@code IOException}
     */
    static TransportFailure of(String http2Message, String socketMessage) {
        String http = http2Message.toLowerCase(Locale.ROOT);
        if (http.contains("first received frame was not settings")
                || http.contains("http/1.")
                || http.contains("http status code")) {
            return OTHER_PROTOCOL;
        }
        boolean broken = socketMessage.startsWith("Network closed")
                || socketMessage.contains("reset")
                || socketMessage.contains("roken");
        return broken ? BROKEN : OTHER;
    }
}
