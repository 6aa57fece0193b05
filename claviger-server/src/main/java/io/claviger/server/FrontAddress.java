package io.claviger.server;

import java.net.InetSocketAddress;

/**
 * The address on which a front listens.
 *
 * @param front the name of the front, such as {@code text}
 * @param address the actual address; if port 0 was requested, it has the port that was chosen
 */
public record FrontAddress(String front, InetSocketAddress address) {
    /** Returns the address as numbers, such as {@code 127.0.0.1:3144} or {@code [0:0:0:0:0:0:0:1]:3144}. */
    public String text() {
        return text(address);
    }

    /** Returns any resolved address in the form of {@link #text()}. */
    public static String text(InetSocketAddress address) {
        if (address.getAddress().isAnyLocalAddress()) {
            // The form that users write. The socket accepts IPv6 as well.
            return "0.0.0.0:" + address.getPort();
        }
        String host = address.getAddress().getHostAddress();
        return (host.contains(":") ? "[" + host + "]" : host) + ":" + address.getPort();
    }
}
