package io.claviger.client;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;

/**
 * Reads and writes the bytes of a connection, encrypted or not. It never blocks. At most one thread reads at a time, and at most one
 * writes.
 */
interface SocketTransport {

    /**
     * Reads the bytes that have arrived. Returns -1 at the end of the connection. If the buffer is not full afterwards, no more bytes are
     * available now.
     */
    int read(ByteBuffer into) throws IOException;

    /**
     * Writes as many bytes as the socket accepts. Returns false if some are left: then the caller must call it again when the socket is
     * ready.
     */
    boolean write(ByteBuffer from) throws IOException;

    /** Returns the transport of an unencrypted connection. */
    static SocketTransport plain(SocketChannel channel) {
        return new SocketTransport() {
            @Override
            public int read(ByteBuffer into) throws IOException {
                return channel.read(into);
            }

            @Override
            public boolean write(ByteBuffer from) throws IOException {
                channel.write(from);
                return !from.hasRemaining();
            }
        };
    }
}
