package io.claviger.client;

import io.claviger.ServerAddress;
import io.claviger.engine.ByteReader;
import io.claviger.spi.SystemTimeSource;
import io.claviger.wire.NativeProtocol;
import java.io.IOException;
import java.net.InetAddress;
import java.net.SocketException;
import java.net.SocketOption;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import java.util.ArrayDeque;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/**
 * A socket connection to a server. Frames are sent on the client's loop. At any time, at most one thread is the reader. It reads the socket
 * and queues the received frames for the loop.
 */
final class SocketStream implements Connector.Stream, BackgroundIoThread.SelectableStream {
    private static final int INITIAL_INPUT_BYTES = 4 * 1024;

    /** After this end is closed, the socket is still read for this long, so that frames sent before arrive. */
    private static final long LINGER_NANOS = 2_000_000_000L;

    /** Probes a silent server after 30 s, then every 10 s, and gives up after three probes. */
    private static final Map<String, Integer> KEEP_ALIVE =
            Map.of("TCP_KEEPIDLE", 30, "TCP_KEEPINTERVAL", 10, "TCP_KEEPCOUNT", 3);

    private final Executor loop;
    private final SocketSharingPolicy sharing;
    private final ServerAddress server;
    private final Connector.Listener listener;
    private final AtomicReference<@Nullable ReadingThread> reader = new AtomicReference<>();

    /** Frames that the socket did not accept yet. Used on the loop. */
    private final Queue<ByteBuffer> unsent = new ArrayDeque<>();

    /** Bytes of a frame that has not arrived completely. Used by the reader. */
    private ByteBuffer input = ByteBuffer.allocate(INITIAL_INPUT_BYTES);

    private boolean anyFrame;

    /** Used by the reader. */
    private final SpinWaitPolicy spinWait = new SpinWaitPolicy(SpinWaitPolicy.ALONE_NANOS);

    private volatile @Nullable SocketChannel channel;
    private volatile @Nullable SocketTransport transport;
    private volatile @Nullable Selector selector;
    private volatile boolean accepted;
    private volatile boolean ended;

    /** Whether the background thread leaves the reading to a calling thread. */
    private volatile boolean leftToCallers;

    /** The thread that reads, and the time at which it began. */
    private record ReadingThread(Thread thread, long sinceNanos) {
        static ReadingThread begin() {
            return new ReadingThread(Thread.currentThread(), System.nanoTime());
        }

        boolean readsForLong(long now) {
            return now - sinceNanos >= BackgroundIoThread.CHECK_INTERVAL_NANOS;
        }
    }

    SocketStream(Executor loop, SocketSharingPolicy sharing, ServerAddress server, Connector.Listener listener) {
        this.loop = loop;
        this.sharing = sharing;
        this.server = server;
        this.listener = listener;
        unsent.add(ByteBuffer.wrap(new byte[] {(byte) NativeProtocol.FIRST_BYTE, NativeProtocol.VERSION}));
    }

    // ------------------------------------------------------------------------------------------ connecting

    /**
     * Connects, and does the TLS handshake if TLS is in use.
     *
     * <p><b>Blocks</b> until that is done, or {@link #end()} is called.
     */
    void connect(@Nullable SSLContext tls) {
        try {
            SocketChannel opened = new Dialer(server, InetAddress::getAllByName, this::dialing).dial();
            accepted = true;
            if (server.socket().isEmpty()) {
                opened.setOption(StandardSocketOptions.TCP_NODELAY, true);
                keepAlive(opened);
            }
            SocketTransport created = tls == null
                    ? SocketTransport.plain(opened)
                    : TlsTransport.handshake(opened, ClientTlsFactory.engine(tls, server));
            opened.configureBlocking(false);
            transport = created;
            // Before anything is sent, so that the reader can watch for the socket to become writable.
            BackgroundIoThread.instance().add(this, opened);
            loop.execute(this::sendFirst);
        } catch (IOException | RuntimeException failed) {
            end(ConnectionErrors.whileConnecting(server, failed));
        }
    }

    /** Notices after a minute that the server's host has vanished, even if the client waits without heartbeats. */
    private static void keepAlive(SocketChannel opened) throws IOException {
        opened.setOption(StandardSocketOptions.SO_KEEPALIVE, true);
        for (SocketOption<?> option : opened.supportedOptions()) {
            // The constants for these options are in a module that some runtimes do not have.
            Integer value = KEEP_ALIVE.get(option.name());
            if (value != null) {
                @SuppressWarnings("unchecked")
                SocketOption<Integer> number = (SocketOption<Integer>) option;
                opened.setOption(number, value);
            }
        }
    }

    /** Remembers the socket, so that {@link #end()} can close it. Returns whether the connection is still needed. */
    private boolean dialing(SocketChannel opened) {
        channel = opened;
        return !ended;
    }

    @Override
    public boolean isConnecting() {
        return !accepted;
    }

    // ------------------------------------------------------------------------------------------ sending, on the loop

    @Override
    public void send(ByteBuffer frame) {
        SocketTransport to = transport;
        try {
            if (to != null && unsent.isEmpty() && to.write(frame)) {
                return;
            }
        } catch (IOException broken) {
            end(ConnectionErrors.broken(server, broken));
            return;
        }
        unsent.add(ByteBuffer.allocate(frame.remaining()).put(frame).flip());
        if (to != null) {
            BackgroundIoThread.instance().awaitWritable(this);
        }
    }

    /** Sends the first frames in one piece. The server does not read during its password check, but must see the first ping. */
    private void sendFirst() {
        ByteBuffer all = ByteBuffer.allocate(
                unsent.stream().mapToInt(ByteBuffer::remaining).sum());
        unsent.forEach(all::put);
        unsent.clear();
        unsent.add(all.flip());
        sendUnsent();
    }

    private void sendUnsent() {
        SocketTransport to = transport;
        if (to == null) {
            return;
        }
        try {
            while (!unsent.isEmpty()) {
                if (!to.write(unsent.element())) {
                    BackgroundIoThread.instance().awaitWritable(this);
                    return;
                }
                unsent.remove();
            }
        } catch (IOException broken) {
            end(ConnectionErrors.broken(server, broken));
        }
    }

    // ------------------------------------------------------------------------------------------ reading

    /**
     * Reads until a future is done, the time limit has passed, or the background thread must read. Does nothing if another thread reads.
     *
     * @return whether this thread was the reader
     */
    boolean readFor(CompletableFuture<?> future, long limitNanos) {
        ReadingThread self = ReadingThread.begin();
        if (transport == null || ended || !reader.compareAndSet(null, self)) {
            return false;
        }
        try {
            // Before the checks, so that any thread that ends this wait from now on can wake this thread.
            Selector waiting = selector();
            long waitedNanos = 0;
            while (!future.isDone()
                    && !ended
                    && !sharing.isShared()
                    && !self.thread().isInterrupted()
                    && waitedNanos < limitNanos) {
                if (waitedNanos >= spinWait.allowedNanos()) {
                    // 0 would mean no timeout.
                    waiting.select(key -> {}, Math.max(1, TimeUnit.NANOSECONDS.toMillis(limitNanos - waitedNanos)));
                } else if (waitedNanos > 0) {
                    SpinWaitPolicy.yieldCore();
                }
                receive();
                waitedNanos = System.nanoTime() - self.sinceNanos();
            }
            spinWait.waited(waitedNanos);
        } catch (IOException | RuntimeException | Error broken) {
            end(ConnectionErrors.broken(server, broken));
        } finally {
            reader.set(null);
            // The time is read after the end, as isReadForLong() requires.
            if (sharing.isShared() || self.readsForLong(System.nanoTime())) {
                BackgroundIoThread.instance().takeOverReading(this);
            }
            SocketChannel open = channel;
            if (ended && (open == null || !open.isOpen())) {
                close();
            }
        }
        return true;
    }

    private Selector selector() throws IOException {
        Selector known = selector;
        if (known == null) {
            SocketChannel open = channel;
            known = Selector.open();
            selector = known;
            if (open != null) {
                open.register(known, SelectionKey.OP_READ);
            }
        }
        return known;
    }

    @Override
    public boolean readNow() {
        if (!reader.compareAndSet(null, ReadingThread.begin())) {
            return false;
        }
        try {
            receive();
        } catch (RuntimeException | Error broken) {
            end(ConnectionErrors.broken(server, broken));
        } finally {
            reader.set(null);
        }
        return true;
    }

    /** Wakes a thread if it waits in {@link #readFor}. */
    void wakeIfReader(Thread thread) {
        ReadingThread now = reader.get();
        if (now != null && now.thread() == thread) {
            stopReader();
        }
    }

    /** Lets the thread in {@link #readFor} check again whether it must read. */
    void stopReader() {
        Selector waiting = selector;
        if (waiting != null) {
            waiting.wakeup();
        }
    }

    @Override
    public boolean isLeftToCallers() {
        return leftToCallers;
    }

    @Override
    public void setLeftToCallers(boolean left) {
        leftToCallers = left;
    }

    @Override
    public void onWritable() {
        loop.execute(this::sendUnsent);
    }

    @Override
    public boolean isReadForLong() {
        // The time is read first. So the calling thread sees a later time, and comes to the same result.
        long now = System.nanoTime();
        ReadingThread reads = reader.get();
        return reads != null && reads.readsForLong(now);
    }

    @Override
    public boolean isReadByCaller() {
        return reader.get() != null || sharing.isReadByCaller();
    }

    private void receive() {
        SocketTransport from = transport;
        if (from == null) {
            return;
        }
        try {
            boolean full = true;
            while (full) {
                int read = from.read(input);
                if (read < 0) {
                    end(ConnectionErrors.closedByServer(server, anyFrame, input));
                    close();
                    return;
                }
                full = !input.hasRemaining();
                takeFrames();
            }
        } catch (SocketException reset) {
            // A server that closes before it has read everything resets the connection.
            end(
                    anyFrame
                            ? ConnectionErrors.broken(server, reset)
                            : ConnectionErrors.closedByServer(server, false, input));
            close();
        } catch (IOException broken) {
            end(ConnectionErrors.broken(server, broken));
            close();
        }
    }

    private void takeFrames() {
        input.flip();
        int frameBytes = 0;
        while (frameBytes == 0 && input.remaining() >= NativeProtocol.LENGTH_BYTES) {
            int length = input.getInt(input.position());
            if (length < 0
                    || length > NativeProtocol.MAX_SERVER_FRAME_BYTES
                    || (!anyFrame && ConnectionErrors.isOtherProtocol(input))) {
                end(ConnectionErrors.otherProtocol(server, input));
                input.clear();
                return;
            }
            if (input.remaining() - NativeProtocol.LENGTH_BYTES < length) {
                frameBytes = NativeProtocol.LENGTH_BYTES + length;
                continue;
            }
            byte[] frame = new byte[length];
            input.position(input.position() + NativeProtocol.LENGTH_BYTES).get(frame);
            anyFrame = true;
            loop.execute(() -> {
                if (!ended) {
                    listener.received(new ByteReader(frame));
                }
            });
        }
        keepRest(frameBytes);
    }

    /** Keeps the start of the next frame, in a buffer with room for the whole frame. Replaces a buffer that is too large. */
    private void keepRest(int frameBytes) {
        int capacity = Math.max(INITIAL_INPUT_BYTES, frameBytes);
        if (capacity == input.capacity() || (frameBytes == 0 && input.capacity() == INITIAL_INPUT_BYTES)) {
            input.compact();
        } else {
            input = ByteBuffer.allocate(capacity).put(input);
        }
    }

    // ------------------------------------------------------------------------------------------ the end

    /** Ends the connection because of a failure in this client. */
    void fail(String message) {
        end(new Connector.Ending(false, message));
    }

    /** Ends the connection and reports the reason to the listener. */
    private void end(Connector.Ending ending) {
        loop.execute(() -> {
            if (!ended) {
                ended = true;
                close();
                listener.ended(ending);
            }
        });
    }

    @Override
    public void end() {
        ended = true;
        SocketChannel open = channel;
        try {
            if (open == null || transport == null || !open.isOpen()) {
                close();
                return;
            }
            // Closing a socket with unread input would reset the connection, and the server could miss the last frame.
            open.shutdownOutput();
            // The thread that reads this socket continues with the next connection.
            stopReader();
            SystemTimeSource.INSTANCE.schedule(this::close, LINGER_NANOS);
        } catch (IOException broken) {
            close();
        }
    }

    private void close() {
        try {
            SocketChannel open = channel;
            if (open != null) {
                open.close();
                BackgroundIoThread.instance().deregisterClosed();
            }
            Selector waiting = selector;
            if (waiting != null) {
                waiting.close();
            }
        } catch (IOException alreadyClosed) {
            return;
        }
    }
}
