package io.claviger.server.http;

import io.claviger.server.security.RelayedClients;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.SocketChannel;
import org.eclipse.jetty.io.ManagedSelector;
import org.eclipse.jetty.io.SocketChannelEndPoint;
import org.eclipse.jetty.server.ConnectionFactory;
import org.eclipse.jetty.server.Server;
import org.eclipse.jetty.server.ServerConnector;
import org.eclipse.jetty.util.BufferUtil;

/** The connector of a node of a cluster. Takes the header of {@link RelayedClients} from the connections that have one. */
final class RelayedConnector extends ServerConnector {
    private final RelayedClients clients;

    RelayedConnector(Server server, ConnectionFactory connections, RelayedClients clients) {
        super(server, connections);
        this.clients = clients;
    }

    @Override
    protected SocketChannelEndPoint newEndPoint(SocketChannel channel, ManagedSelector selector, SelectionKey key) {
        SocketChannelEndPoint client = new RelayedEndPoint(channel, selector, key);
        client.setIdleTimeout(getIdleTimeout());
        return client;
    }

    private final class RelayedEndPoint extends SocketChannelEndPoint {
        private final ByteBuffer header = ByteBuffer.allocate(RelayedClients.HEADER_BYTES);
        private boolean isPastHeader;
        private volatile Runnable forget = () -> {};

        RelayedEndPoint(SocketChannel channel, ManagedSelector selector, SelectionKey key) {
            super(channel, selector, key, RelayedConnector.this.getScheduler());
        }

        @Override
        public int fill(ByteBuffer buffer) throws IOException {
            while (!isPastHeader) {
                // Jetty fills the space between the limit and the capacity.
                int known = header.position();
                ByteBuffer next =
                        header.slice(known, known == 0 ? 1 : header.remaining()).limit(0);
                int read = super.fill(next);
                if (read <= 0) {
                    return read;
                }
                header.position(known + read);
                if (header.get(0) != RelayedClients.FIRST_BYTE) {
                    isPastHeader = true;
                    BufferUtil.append(buffer, header.get(0));
                    return 1;
                }
                if (!header.hasRemaining() && getRemoteSocketAddress() instanceof InetSocketAddress relay) {
                    isPastHeader = true;
                    forget = clients.accept(relay, header.array());
                    if (!isOpen()) {
                        forget.run();
                    }
                } else if (!header.hasRemaining()) {
                    return -1;
                }
            }
            return super.fill(buffer);
        }

        @Override
        public void onClose(Throwable cause) {
            forget.run();
            super.onClose(cause);
        }
    }
}
