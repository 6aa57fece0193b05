package io.claviger.lab.bench.ldlm;

import io.claviger.lab.CycleWindow;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import org.HdrHistogram.Histogram;

/**
 * A connection that sends Lock and Unlock requests in turns. Subclasses write the requests and read the answers of a protocol. Not
 * thread-safe.
 */
abstract class LdlmCycle {
    private static final int READ_BYTES = 64 * 1024;

    private final SocketChannel channel;
    private final CycleWindow window;
    private final ByteBuffer in = ByteBuffer.allocate(READ_BYTES);
    private final Histogram locks = new Histogram(3);
    private final Histogram unlocks = new Histogram(3);
    private long sentNanos;

    LdlmCycle(InetSocketAddress server, CycleWindow window) throws IOException {
        this.window = window;
        channel = SocketChannel.open(server);
        channel.setOption(StandardSocketOptions.TCP_NODELAY, true);
    }

    /** Sends the start of the connection, and in some protocols also the first request. */
    abstract void begin() throws IOException;

    /**
     * Reads the complete answers from the buffer, and sends the next requests. Bytes that are left are passed again, followed by new ones.
     */
    abstract void answers(ByteBuffer received) throws IOException;

    final Histogram locks() {
        return locks;
    }

    final Histogram unlocks() {
        return unlocks;
    }

    /** Starts the connection and registers it with a selector. From then on, the selector's owner calls {@link #ready()}. */
    final void register(Selector selector) throws IOException {
        begin();
        channel.configureBlocking(false);
        channel.register(selector, SelectionKey.OP_READ, this);
    }

    /** Reads once and handles the answers. */
    final void ready() throws IOException {
        if (channel.read(in) < 0) {
            throw new IOException("the server has closed a connection");
        }
        in.flip();
        answers(in);
        in.compact();
        if (!in.hasRemaining()) {
            throw new IOException("an answer longer than " + READ_BYTES + " bytes");
        }
    }

    /** Sends a request and starts to measure its time. */
    final void request(ByteBuffer bytes) throws IOException {
        sentNanos = System.nanoTime();
        send(bytes);
    }

    /** Sends all bytes. The socket always has room, because only one small request is in flight. */
    final void send(ByteBuffer bytes) throws IOException {
        while (bytes.hasRemaining()) {
            channel.write(bytes);
        }
    }

    final void locked() {
        count(locks);
    }

    final void unlocked() {
        count(unlocks);
    }

    private void count(Histogram histogram) {
        long now = System.nanoTime();
        if (window.contains(now)) {
            histogram.recordValue(now - sentNanos);
        }
    }

    final void close() throws IOException {
        channel.close();
    }
}
