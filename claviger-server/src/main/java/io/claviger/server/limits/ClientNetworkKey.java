package io.claviger.server.limits;

import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.UnknownHostException;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Determines which clients count as one in limits and shares: those with the same IPv4 address, or
 * with the same first 64 bits of an IPv6 address. One customer usually gets such a network as a whole. A client that
 * another node relays counts with its own address.
 */
public final class ClientNetworkKey {
    private static final int IPV6_PREFIX_BYTES = 8;

    private ClientNetworkKey() {}

    /** Returns the network of a client as text; empty if the client has no network address. */
    public static String of(@Nullable SocketAddress client) {
        InetAddress from = RelayedClientRegistry.find(client)
                .orElse(client instanceof InetSocketAddress internet ? internet.getAddress() : null);
        if (from == null) {
            return "";
        }
        return from instanceof Inet6Address ? ipv6Prefix(from.getAddress()) : from.getHostAddress();
    }

    private static String ipv6Prefix(byte[] address) {
        Arrays.fill(address, IPV6_PREFIX_BYTES, address.length, (byte) 0);
        try {
            return InetAddress.getByAddress(address).getHostAddress();
        } catch (UnknownHostException wrongLength) {
            throw new IllegalStateException(wrongLength);
        }
    }
}
