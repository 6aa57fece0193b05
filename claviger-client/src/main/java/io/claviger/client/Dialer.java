package io.claviger.client;

import io.claviger.ServerAddress;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.net.UnknownHostException;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import java.util.List;
import java.util.function.Predicate;

/**
 * Opens a socket to a server. Looks the host up for each connection, and tries its addresses one after the other.
 *
 * <p>The old address of a server that has moved often drops packets silently. So while the last address is silent, the
 * host is looked up again each second. The JVM serves lookups from its cache, whose expiry times only the application
 * can set.
 */
final class Dialer {
    /** How long an address may be silent before the next one is tried, or the host is looked up again. */
    private static final int ADDRESS_TIMEOUT_MILLIS = 1_000;

    /** Finds the addresses of a host, as {@link InetAddress#getAllByName} does. */
    interface HostResolver {
        InetAddress[] addresses(String host) throws UnknownHostException;
    }

    private final ServerAddress server;
    private final HostResolver resolver;
    private final Predicate<SocketChannel> isStillNeeded;

    /**
     * @param isStillNeeded receives each new socket, and returns whether the connection is still needed. Closing the
     * socket ends the attempt
     */
    Dialer(ServerAddress server, HostResolver resolver, Predicate<SocketChannel> isStillNeeded) {
        this.server = server;
        this.resolver = resolver;
        this.isStillNeeded = isStillNeeded;
    }

    /** Returns a connected socket in blocking mode. <b>Blocks</b> until the server accepts or refuses it, or it is closed. */
    SocketChannel dial() throws IOException {
        if (server.socket().isPresent()) {
            return dialFile(UnixDomainSocketAddress.of(server.socket().get()));
        }
        while (true) {
            InetAddress[] addresses = resolver.addresses(server.host());
            for (int i = 0; i < addresses.length; i++) {
                boolean last = i + 1 == addresses.length;
                SocketChannel opened = open(SocketChannel.open());
                try {
                    if (connects(opened, addresses[i], last ? List.of(addresses) : List.of())) {
                        opened.configureBlocking(true);
                        return opened;
                    }
                } catch (IOException | RuntimeException failed) {
                    if (last) {
                        opened.close();
                        throw failed;
                    }
                }
                opened.close();
            }
        }
    }

    private SocketChannel dialFile(UnixDomainSocketAddress file) throws IOException {
        SocketChannel opened = open(SocketChannel.open(StandardProtocolFamily.UNIX));
        try {
            opened.connect(file);
            return opened;
        } catch (IOException | RuntimeException failed) {
            opened.close();
            throw failed;
        }
    }

    private SocketChannel open(SocketChannel opened) throws IOException {
        if (!isStillNeeded.test(opened)) {
            opened.close();
            throw new ClosedChannelException();
        }
        return opened;
    }

    /**
     * Returns whether an address accepts the connection before it is time to try another one.
     *
     * @param tried all addresses of the host if this is the last one; otherwise empty
     */
    private boolean connects(SocketChannel opened, InetAddress address, List<InetAddress> tried) throws IOException {
        opened.configureBlocking(false);
        if (opened.connect(new InetSocketAddress(address, server.port())) || opened.finishConnect()) {
            return true;
        }
        try (Selector selector = Selector.open()) {
            opened.register(selector, SelectionKey.OP_CONNECT);
            do {
                selector.select(key -> {}, ADDRESS_TIMEOUT_MILLIS);
                if (opened.finishConnect()) {
                    return true;
                }
            } while (!tried.isEmpty() && !hasNewAddress(tried));
            return false;
        }
    }

    private boolean hasNewAddress(List<InetAddress> tried) {
        try {
            return !tried.containsAll(List.of(resolver.addresses(server.host())));
        } catch (UnknownHostException unknown) {
            // The old address may still respond.
            return false;
        }
    }
}
