package io.claviger.server.security;

import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.eclipse.jetty.util.InetAddressPattern;

/**
 * The reverse proxies whose header {@code X-Forwarded-For} the server trusts (H8). Immutable; never queries the DNS.
 */
public final class TrustedProxies {
    /** Trusts no header. */
    public static final TrustedProxies NONE = new TrustedProxies(List.of());

    /** Some proxies append the client's port. */
    private static final Pattern WITH_PORT = Pattern.compile("([0-9.]+|\\[.*]):[0-9]+");

    private final List<InetAddressPattern> networks;

    private TrustedProxies(List<InetAddressPattern> networks) {
        this.networks = networks;
    }

    /**
     * Reads IP addresses, networks such as {@code 10.0.0.0/24}, and {@code localhost}, separated by commas or blanks.
     *
     * @throws IllegalArgumentException if the text has anything else
     */
    public static TrustedProxies parse(String text) {
        return new TrustedProxies(Stream.of(text.split("[,\\s\\h]+", -1))
                .filter(word -> !word.isEmpty())
                .flatMap(word -> word.equalsIgnoreCase("localhost") ? Stream.of("127.0.0.1", "::1") : Stream.of(word))
                .map(TrustedProxies::network)
                .toList());
    }

    private static InetAddressPattern network(String word) {
        String host = word.split("/", 2)[0];
        InetAddress address = NetUtil.createInetAddressFromIpAddressString(host);
        String length = word.substring(host.length());
        if (address == null || !length.matches("(/[0-9]{1,3})?")) {
            throw new IllegalArgumentException(
                    "'" + word + "' is no IP address or network. Expected 10.0.0.5 or 10.0.0.0/24, without a port");
        }
        if (length.matches("/0+")) {
            throw new IllegalArgumentException(
                    "'" + word + "' would let every client choose its address. Name only the proxies");
        }
        try {
            return InetAddressPattern.from(address.getHostAddress() + length);
        } catch (IllegalArgumentException noNetwork) {
            throw new IllegalArgumentException(
                    "'" + word
                            + "' is no network. Expected its first address and its length, such as 10.0.0.0/24. For one proxy, write "
                            + host,
                    noNetwork);
        }
    }

    /**
     * Returns the client that trusted proxies name; empty if the peer is not trusted, or names none. Each proxy appends its
     * own peer. So the last address that is not trusted is the client, which may have invented all before it.
     *
     * @param forwardedFor the lines of the header
     */
    public Optional<InetAddress> clientBehind(InetAddress peer, List<String> forwardedFor) {
        String[] hops = String.join(",", forwardedFor).split(",", -1);
        Optional<InetAddress> client = Optional.empty();
        for (int i = hops.length - 1; i >= 0 && trusts(client.orElse(peer)); i--) {
            String hop = hops[i].strip();
            Matcher withPort = WITH_PORT.matcher(hop);
            byte[] address = NetUtil.createByteArrayFromIpAddressString(withPort.matches() ? withPort.group(1) : hop);
            if (address == null) {
                break;
            }
            client = Optional.of(toAddress(address));
        }
        return client;
    }

    private static InetAddress toAddress(byte[] address) {
        try {
            return InetAddress.getByAddress(address);
        } catch (UnknownHostException wrongLength) {
            throw new IllegalStateException(wrongLength);
        }
    }

    /** Returns whether no proxy is trusted. */
    public boolean isEmpty() {
        return networks.isEmpty();
    }

    private boolean trusts(InetAddress address) {
        return networks.stream().anyMatch(network -> network.test(address));
    }
}
