package io.claviger.client;

import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLEngineResult;
import javax.net.ssl.SSLEngineResult.HandshakeStatus;
import javax.net.ssl.SSLEngineResult.Status;
import javax.net.ssl.SSLException;

/**
 * Reads and writes a connection that is encrypted with TLS.
 *
 * <p>The reading thread sometimes has to write, for example when the server requests new keys. So each encryption and
 * the write that follows it are one step, guarded by this object's monitor. Otherwise TLS records could leave in the
 * wrong order.
 */
final class TlsTransport implements SocketTransport {
    private static final ByteBuffer NOTHING = ByteBuffer.allocate(0);

    private final SocketChannel channel;
    private final SSLEngine engine;

    /** Encrypted bytes that arrived. Between two reads, the position is their end. */
    private ByteBuffer received;

    /** Decrypted bytes that did not fit into the reader's buffer. */
    private ByteBuffer decrypted;

    /** Encrypted bytes that the socket did not accept yet. Guarded by this. */
    private ByteBuffer encrypted;

    private TlsTransport(SocketChannel channel, SSLEngine engine) {
        this.channel = channel;
        this.engine = engine;
        this.received = ByteBuffer.allocate(engine.getSession().getPacketBufferSize());
        this.decrypted = ByteBuffer.allocate(engine.getSession().getApplicationBufferSize())
                .limit(0);
        this.encrypted =
                ByteBuffer.allocate(engine.getSession().getPacketBufferSize()).limit(0);
    }

    /**
     * Does the TLS handshake.
     *
     * <p><b>Blocks</b> until the handshake is done, or the channel is closed.
     *
     * @param channel a channel in blocking mode
     */
    static TlsTransport handshake(SocketChannel channel, SSLEngine engine) throws IOException {
        TlsTransport transport = new TlsTransport(channel, engine);
        engine.beginHandshake();
        while (true) {
            HandshakeStatus status = engine.getHandshakeStatus();
            if (status == HandshakeStatus.NOT_HANDSHAKING || status == HandshakeStatus.FINISHED) {
                return transport;
            }
            if (status == HandshakeStatus.NEED_WRAP) {
                transport.write(NOTHING);
            } else if (status == HandshakeStatus.NEED_TASK) {
                transport.runTasks();
            } else if (transport.decrypt() == Status.BUFFER_UNDERFLOW && transport.receive() < 0) {
                throw new EOFException("the server closed the connection during the handshake");
            }
        }
    }

    @Override
    public int read(ByteBuffer into) throws IOException {
        int begin = into.position();
        while (into.hasRemaining()) {
            if (decrypted.hasRemaining()) {
                int length = Math.min(into.remaining(), decrypted.remaining());
                into.put(decrypted.slice().limit(length));
                decrypted.position(decrypted.position() + length);
                continue;
            }
            Status status = decrypt();
            boolean ended = status == Status.CLOSED;
            if (status == Status.BUFFER_UNDERFLOW) {
                int arrived = receive();
                ended = arrived < 0;
                if (arrived == 0) {
                    break;
                }
            }
            if (ended) {
                return into.position() > begin ? into.position() - begin : -1;
            }
        }
        return into.position() - begin;
    }

    private int receive() throws IOException {
        return channel.read(received);
    }

    /** Decrypts one TLS record. Also runs the handshake tasks and sends the responses that it requires. */
    private Status decrypt() throws IOException {
        received.flip();
        decrypted.clear();
        SSLEngineResult result;
        try {
            result = engine.unwrap(received, decrypted);
        } finally {
            received.compact();
            decrypted.flip();
        }
        if (result.getStatus() == Status.BUFFER_OVERFLOW) {
            decrypted = ByteBuffer.allocate(engine.getSession().getApplicationBufferSize())
                    .limit(0);
        } else if (result.getStatus() == Status.BUFFER_UNDERFLOW && !received.hasRemaining()) {
            ByteBuffer larger = ByteBuffer.allocate(engine.getSession().getPacketBufferSize() + received.capacity());
            received = larger.put(received.flip());
        }
        if (result.getHandshakeStatus() == HandshakeStatus.NEED_TASK) {
            runTasks();
        }
        if (engine.getHandshakeStatus() == HandshakeStatus.NEED_WRAP) {
            write(NOTHING);
        }
        return result.getStatus();
    }

    private void runTasks() {
        for (Runnable task = engine.getDelegatedTask(); task != null; task = engine.getDelegatedTask()) {
            task.run();
        }
    }

    @Override
    public synchronized boolean write(ByteBuffer from) throws IOException {
        while (true) {
            channel.write(encrypted);
            if (encrypted.hasRemaining()) {
                return false;
            }
            if (!from.hasRemaining() && engine.getHandshakeStatus() != HandshakeStatus.NEED_WRAP) {
                return true;
            }
            encrypt(from);
        }
    }

    private void encrypt(ByteBuffer from) throws IOException {
        encrypted.clear();
        SSLEngineResult result;
        try {
            result = engine.wrap(from, encrypted);
        } finally {
            encrypted.flip();
        }
        if (result.getStatus() == Status.BUFFER_OVERFLOW) {
            encrypted = ByteBuffer.allocate(engine.getSession().getPacketBufferSize() + encrypted.capacity())
                    .limit(0);
        } else if (result.getStatus() == Status.CLOSED && !encrypted.hasRemaining()) {
            if (!from.hasRemaining()) {
                throw new SSLException("the encrypted connection is closed");
            }
            // The server has refused the connection. The thread that reads knows why, and reports it.
            from.position(from.limit());
        }
    }
}
