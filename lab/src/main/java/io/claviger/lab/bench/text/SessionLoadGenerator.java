package io.claviger.lab.bench.text;

import io.claviger.lab.bench.text.ResponseLine.Kind;
import io.claviger.lab.bench.text.TextLoadOptions.LoadMode;
import java.io.IOException;
import java.net.Socket;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/**
 * A load in session mode. Like redis-benchmark, each connection sends a batch of requests, waits for all responses, and
 * sends the next batch. The latency of a request is the time from the write of its batch to its response.
 */
final class SessionLoadGenerator {
    private static final byte[] SESSION = ascii(".session\n");
    private static final byte[] PING = ascii(".ping\n");
    private static final byte[] LOCK = ascii("lock,name:");
    private static final byte[] RELEASE = ascii("release,name:");
    private static final byte[] ID = ascii(",id:");
    private static final byte[] KEY = ascii(",key:");
    /** Longer than the longest request. */
    private static final int REQUEST_BYTES = 160;

    private static final int READ_BYTES = 64 * 1024;
    private static final int KEY_BYTES = 64;
    private static final long STALL_MILLIS = 15_000;

    private final TextLoadOptions options;
    private final ResponseCounter counter;
    private final byte[] lease;
    private final Selector selector;
    private final List<PipelinedConnection> connections = new ArrayList<>();
    private final ResponseLine response = new ResponseLine();
    private long random = System.nanoTime() | 1;
    private long toSend;
    private long pending;

    private SessionLoadGenerator(TextLoadOptions options, ResponseCounter counter) throws IOException {
        this.options = options;
        this.counter = counter;
        this.lease = ascii(options.leaseSeconds() == 0 ? "" : ",lease:" + options.leaseSeconds());
        this.selector = Selector.open();
    }

    /**
     * Opens the connections, sends the given number of requests, and closes the connections. Returns the time between the first write and
     * the last response.
     */
    static long run(TextLoadOptions options, long requests, ResponseCounter counter) throws IOException {
        SessionLoadGenerator load = new SessionLoadGenerator(options, counter);
        try {
            load.connect();
            return load.measure(requests);
        } finally {
            for (PipelinedConnection connection : load.connections) {
                connection.socket.close();
            }
            load.selector.close();
        }
    }

    /**
     * Waits until the server has ended earlier connections and released their locks. The server serves a new connection
     * only after that.
     */
    static void settle(TextLoadOptions options) throws IOException {
        try (Socket socket =
                new Socket(options.server().getAddress(), options.server().getPort())) {
            socket.setSoTimeout((int) STALL_MILLIS);
            socket.getOutputStream().write(PING);
            while (socket.getInputStream().read() >= 0) {
                // Reads to the end, so that this connection is closed too.
            }
        }
    }

    private void connect() throws IOException {
        for (int i = 0; i < options.connections(); i++) {
            connections.add(new PipelinedConnection(i));
        }
        pending = options.connections();
        while (pending > 0) {
            select();
        }
    }

    private long measure(long requests) throws IOException {
        toSend = requests;
        pending = requests;
        long started = System.nanoTime();
        for (PipelinedConnection connection : connections) {
            connection.sendBatch();
        }
        while (pending > 0) {
            select();
        }
        return System.nanoTime() - started;
    }

    private void select() throws IOException {
        if (selector.select(STALL_MILLIS) == 0) {
            throw new IOException("no answer for " + STALL_MILLIS + " ms, " + pending + " are missing");
        }
        for (SelectionKey key : selector.selectedKeys()) {
            ((PipelinedConnection) key.attachment()).ready(key);
        }
        selector.selectedKeys().clear();
    }

    private int nextName() {
        // Xorshift: random enough for this purpose, and very cheap.
        random ^= random << 13;
        random ^= random >>> 7;
        random ^= random << 17;
        return (int) Math.floorMod(random, (long) options.names());
    }

    private static byte[] ascii(String text) {
        return text.getBytes(StandardCharsets.US_ASCII);
    }

    /** A connection and its current batch. Request ids count up, so the ids of a batch are consecutive. */
    private final class PipelinedConnection implements LineSocket.LineHandler {
        private final LineSocket socket;
        private final int number;
        private final RequestLineBuilder out = new RequestLineBuilder(options.pipeline() * REQUEST_BYTES);
        private final boolean[] completed = new boolean[options.pipeline()];
        private final byte[][] keys = new byte[options.pipeline()][KEY_BYTES];
        private final int[] keyLengths = new int[options.pipeline()];
        private boolean inSession;
        private boolean releasing;
        private long firstId = 1;
        private int batch;
        private int missing;
        private long sentNanos;
        private long nowNanos;

        private PipelinedConnection(int number) throws IOException {
            this.number = number;
            this.socket = new LineSocket(selector, options.server(), READ_BYTES);
            if (socket.connect(this)) {
                socket.write(SESSION, SESSION.length);
            }
        }

        private void ready(SelectionKey key) throws IOException {
            if (key.isConnectable()) {
                socket.finishConnect();
                socket.write(SESSION, SESSION.length);
                return;
            }
            if (key.isWritable()) {
                socket.flush();
            }
            if (key.isReadable()) {
                nowNanos = System.nanoTime();
                if (!socket.read(this)) {
                    throw new IOException("the server closed a connection");
                }
                if (inSession && missing == 0 && !socket.hasUnwritten()) {
                    sendBatch();
                }
            }
        }

        private void sendBatch() throws IOException {
            batch = (int) Math.min(options.pipeline(), toSend);
            if (batch == 0) {
                return;
            }
            toSend -= batch;
            missing = batch;
            out.clear();
            for (int slot = 0; slot < batch; slot++) {
                completed[slot] = false;
                render(slot);
            }
            sentNanos = System.nanoTime();
            socket.write(out.bytes(), out.length());
        }

        private void render(int slot) {
            if (options.mode() == LoadMode.SESSION) {
                out.add(LOCK).add('l').add('-').add(nextName()).add(lease);
            } else {
                out.add(releasing ? RELEASE : LOCK)
                        .add('c')
                        .add('-')
                        .add(number)
                        .add('-')
                        .add(slot);
                if (releasing) {
                    out.add(KEY).add(keys[slot], keyLengths[slot]);
                } else {
                    out.add(lease);
                }
            }
            out.add(ID).add(firstId + slot).add('\n');
        }

        @Override
        public void line(byte[] bytes, int from, int to) {
            response.set(bytes, from, to);
            Kind kind = response.kind();
            if (!inSession) {
                inSession = kind == Kind.SESSION;
                pending--;
                if (!inSession) {
                    throw new IllegalStateException("no session: " + response);
                }
                return;
            }
            long slot = response.id() - firstId;
            if (slot < 0 || slot >= batch || completed[(int) slot]) {
                counter.warn("id: " + response);
                return;
            }
            onResponse((int) slot, kind);
        }

        private void onResponse(int slot, Kind kind) {
            completed[slot] = true;
            counter.count(kind, response);
            counter.latencies.recordValue(nowNanos - sentNanos);
            keyLengths[slot] = response.copyKey(keys[slot]);
            pending--;
            missing--;
            if (missing == 0) {
                firstId += batch;
                releasing = options.mode() == LoadMode.CYCLE && !releasing;
            }
        }
    }
}
