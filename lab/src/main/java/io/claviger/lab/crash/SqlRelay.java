package io.claviger.lab.crash;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.regex.Pattern;

/**
 * A load balancer in front of MariaDB or MySQL. Unlike {@link io.claviger.testkit.FaultProxy}, it can change its servers, and it
 * recognizes writes. Thread-safe.
 */
final class SqlRelay implements AutoCloseable {
    /** A write of a lock or a record. A new connection checks its rights with writes whose condition is false. */
    private static final Pattern WRITE = Pattern.compile("(?s)(UPDATE|INSERT INTO) `test`\\.claviger (?!.*FALSE)");

    private static final Pattern SHARED_WRITE = Pattern.compile("BINARY\\) WHEN|UNION ALL SELECT");

    /** A write that is cut must fit, also a shared one. */
    private static final int BUFFER_BYTES = 128 * 1024;

    private record Cut(int delayMillis, CompletableFuture<Void> done) {}

    private final ServerSocket listener = new ServerSocket(0, 100, InetAddress.getLoopbackAddress());
    private final Set<Link> links = ConcurrentHashMap.newKeySet();
    private final Queue<Cut> cuts = new ConcurrentLinkedQueue<>();
    private final AtomicLong sharedWrites = new AtomicLong();

    /** Guarded by this, like the next field. */
    private List<MySqlServer> servers;

    private int accepted;

    SqlRelay(List<MySqlServer> servers) throws IOException {
        this.servers = servers;
        start(this::acceptAll);
    }

    InetSocketAddress address() {
        return new InetSocketAddress(listener.getInetAddress(), listener.getLocalPort());
    }

    /** Sends new connections to these servers in turn, or refuses them if there is none. Open connections stay. */
    synchronized void route(List<MySqlServer> next) {
        servers = next;
    }

    /** Returns the number of statements that have written for several calls. */
    long sharedWrites() {
        return sharedWrites.get();
    }

    /** Resets all connections. */
    synchronized void cutAll() {
        links.forEach(Link::close);
    }

    /** Resets all connections, and refuses new ones until {@link #route}. */
    synchronized void keepOut() {
        route(List.of());
        cutAll();
    }

    /**
     * Resets the connection of the next write, so that its client never gets the response.
     *
     * @param delayMillis 0 to reset it when the server has responded. Otherwise it is reset at once, and the server gets the write so
     *     much later
     * @return completes when the server has responded
     */
    CompletableFuture<Void> cutNextWrite(int delayMillis) {
        Cut cut = new Cut(delayMillis, new CompletableFuture<>());
        cuts.add(cut);
        return cut.done();
    }

    private void acceptAll() {
        try {
            while (!listener.isClosed()) {
                open(new Link(listener.accept()));
            }
        } catch (IOException closed) {
            // The relay has ended.
        }
    }

    private synchronized void open(Link link) {
        if (servers.isEmpty()) {
            link.close();
            return;
        }
        try {
            link.server.connect(servers.get(accepted++ % servers.size()).address());
            link.server.setTcpNoDelay(true);
            link.client.setTcpNoDelay(true);
            link.client.setSoLinger(true, 0);
            links.add(link);
            start(link::forwardRequests);
            start(link::forwardResponses);
        } catch (IOException serverIsDown) {
            link.close();
        }
    }

    private static void start(Runnable task) {
        Thread thread = new Thread(task, "sql-relay");
        thread.setDaemon(true);
        thread.start();
    }

    private static void close(Socket socket) {
        try {
            socket.close();
        } catch (IOException broken) {
            // The connection is gone in any case.
        }
    }

    @Override
    public void close() throws IOException {
        listener.close();
        keepOut();
    }

    /** The two connections of one client. */
    private final class Link {
        final Socket client;
        final Socket server = new Socket();
        private final CompletableFuture<Void> ended = new CompletableFuture<>();
        private volatile boolean dropsResponse;

        Link(Socket client) {
            this.client = client;
        }

        void forwardRequests() {
            byte[] buffer = new byte[BUFFER_BYTES];
            try {
                for (int length; (length = client.getInputStream().read(buffer)) > 0; ) {
                    String text = new String(buffer, 0, length, StandardCharsets.ISO_8859_1);
                    if (SHARED_WRITE.matcher(text).find()) {
                        sharedWrites.incrementAndGet();
                    }
                    Cut cut = !cuts.isEmpty() && WRITE.matcher(text).find() ? cuts.poll() : null;
                    if (cut != null) {
                        cut(cut, buffer, length);
                        return;
                    }
                    server.getOutputStream().write(buffer, 0, length);
                }
            } catch (IOException | InterruptedException broken) {
                // Closing both connections passes the failure on.
            } finally {
                close();
            }
        }

        private void cut(Cut cut, byte[] write, int length) throws IOException, InterruptedException {
            try {
                dropsResponse = true;
                if (cut.delayMillis() > 0) {
                    SqlRelay.close(client);
                    Thread.sleep(cut.delayMillis());
                }
                server.getOutputStream().write(write, 0, length);
                ended.join();
            } finally {
                cut.done().complete(null);
            }
        }

        void forwardResponses() {
            byte[] buffer = new byte[BUFFER_BYTES];
            try {
                for (int length; (length = server.getInputStream().read(buffer)) > 0 && !dropsResponse; ) {
                    client.getOutputStream().write(buffer, 0, length);
                }
            } catch (IOException broken) {
                // Closing both connections passes the failure on.
            } finally {
                close();
            }
        }

        void close() {
            SqlRelay.close(client);
            SqlRelay.close(server);
            links.remove(this);
            ended.complete(null);
        }
    }
}
