package io.claviger.server.http.node;

import io.claviger.server.http.route.HttpLimits;
import io.claviger.server.limits.RelayedClientRegistry;
import io.claviger.server.net.JdkSocketListener;
import io.netty.channel.Channel;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.SocketChannel;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.io.ManagedSelector;
import org.eclipse.jetty.io.SocketChannelEndPoint;
import org.eclipse.jetty.io.ssl.SslConnection;
import org.eclipse.jetty.server.ConnectionFactory;
import org.eclipse.jetty.server.ConnectionMetaData;
import org.eclipse.jetty.server.Server;
import org.eclipse.jetty.server.ServerConnector;
import org.eclipse.jetty.util.BufferUtil;
import org.eclipse.jetty.util.IO;

/**
 * The Jetty connector of a node of a cluster. It has no socket: the node's port hands it the connections. Reads the
 * header of {@link RelayedClientRegistry} from those that have one. Thread-safe.
 */
public final class NodeJettyConnector extends ServerConnector {
    private final RelayedClientRegistry clients;
    private final BlockingQueue<SocketChannel> arrived = new LinkedBlockingQueue<>(HttpLimits.BACKLOG);

    /** Creates a connector that serves connections once it is started. */
    public NodeJettyConnector(Server server, ConnectionFactory connections, RelayedClientRegistry clients) {
        super(server, 1, -1, connections);
        this.clients = clients;
    }

    /** Returns whether another node has relayed this connection. */
    public static boolean isRelayed(ConnectionMetaData connection) {
        return socketOf(connection) instanceof RelayedEndPoint socket && socket.isRelayed;
    }

    /** Runs an action at the end of a connection of this connector. */
    static void whenClosed(ConnectionMetaData connection, Runnable action) {
        ((RelayedEndPoint) socketOf(connection)).whenClosed(action);
    }

    private static EndPoint socketOf(ConnectionMetaData connection) {
        EndPoint outer = connection.getConnection().getEndPoint();
        return outer instanceof EndPoint.Wrapper encrypted ? encrypted.unwrap() : outer;
    }

    /** Serves a connection of a {@link JdkSocketListener}. */
    public void serve(Channel client) {
        SocketChannel socket = JdkSocketListener.socketOf(client);
        if (!arrived.offer(socket) || !isRunning()) {
            IO.close(socket);
        }
    }

    /** Binds nothing. */
    @Override
    public void open() {}

    @Override
    public void accept(int acceptor) {
        try {
            SocketChannel socket = arrived.take();
            configure(socket.socket());
            getSelectorManager().accept(socket);
        } catch (InterruptedException stopping) {
            Thread.currentThread().interrupt();
        }
    }

    @Override
    protected void doStop() throws Exception {
        super.doStop();
        arrived.forEach(IO::close);
    }

    @Override
    protected SocketChannelEndPoint newEndPoint(SocketChannel channel, ManagedSelector selector, SelectionKey key) {
        SocketChannelEndPoint client = new RelayedEndPoint(channel, selector, key);
        client.setIdleTimeout(getIdleTimeout());
        return client;
    }

    private final class RelayedEndPoint extends SocketChannelEndPoint {
        private final ByteBuffer header = ByteBuffer.allocate(RelayedClientRegistry.HEADER_BYTES);
        private boolean isPastHeader;
        private final CompletableFuture<Void> closed = new CompletableFuture<>();
        private volatile boolean isRelayed;

        RelayedEndPoint(SocketChannel channel, ManagedSelector selector, SelectionKey key) {
            super(channel, selector, key, NodeJettyConnector.this.getScheduler());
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
                if (header.get(0) != RelayedClientRegistry.FIRST_BYTE) {
                    isPastHeader = true;
                    BufferUtil.append(buffer, header.get(0));
                    return 1;
                }
                if (!header.hasRemaining() && getRemoteSocketAddress() instanceof InetSocketAddress relay) {
                    isPastHeader = true;
                    isRelayed = true;
                    whenClosed(clients.accept(relay, header.array()));
                    if (getConnection() instanceof SslConnection tls && clients.isVouching(header.array())) {
                        // ForwardedCertificateHandler demands the certificate instead.
                        tls.getSSLEngine().setNeedClientAuth(false);
                    }
                } else if (!header.hasRemaining()) {
                    return -1;
                }
            }
            return super.fill(buffer);
        }

        void whenClosed(Runnable action) {
            var unused = closed.thenRun(action);
        }

        @Override
        public void onClose(Throwable cause) {
            closed.complete(null);
            super.onClose(cause);
        }
    }
}
