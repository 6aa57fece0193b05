package io.claviger.server.wire;

import io.claviger.engine.ByteWriter;
import io.claviger.wire.Response;
import io.claviger.wire.ServerFrame;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;

/** The responses that wait for a client, in frames of a limited size. Not thread-safe. */
final class ResponseFrameQueue {
    /** When a frame has reached this length in bytes, the next response goes into a new frame. */
    private static final int FRAME_BYTES = 256 * 1024;

    /**
     * The limit of bytes that wait for a client. It is high because a client with 100,000 grants may lose all of them
     * at once.
     */
    static final int MAX_WAITING_BYTES = 16 * 1024 * 1024;

    /** A buffer that has grown above this length is replaced after use. */
    private static final int MAX_RETAINED_BYTES = 1024;

    private static final int NONE = -1;

    private final ArrayDeque<byte[]> full = new ArrayDeque<>(0);
    private final ByteWriter open = new ByteWriter();
    private int begin = NONE;
    private long fullBytes;

    boolean isEmpty() {
        return begin == NONE && full.isEmpty();
    }

    long size() {
        return fullBytes + open.size();
    }

    boolean isOverfull() {
        return size() > MAX_WAITING_BYTES;
    }

    /** Returns whether a full frame is waiting. */
    boolean hasFullFrame() {
        return !full.isEmpty();
    }

    /**
     * Adds a response.
     *
     * @param applied the newest client frame that was applied before the response was caused. A frame with several
     *     responses names only the number of the first one. That is safe for all of them, because the number never
     *     decreases (S7)
     */
    void add(long applied, Response response) {
        if (begin == NONE) {
            begin = ServerFrame.begin(applied, open);
        }
        ServerFrame.write(response, open);
        if (open.size() >= FRAME_BYTES) {
            ServerFrame.end(begin, open);
            full.add(open.toByteArray());
            fullBytes += open.size();
            reopen();
        }
    }

    /** Sends the response to a ping: a frame without responses, which names no client frame. */
    static void sendEmpty(NativeFrameTransport transport) {
        ByteWriter frame = new ByteWriter();
        ServerFrame.end(ServerFrame.begin(0, frame), frame);
        transport.send(frame.asBuffer());
    }

    /** Sends frames until the client cannot take more. */
    void sendReady(NativeFrameTransport transport) {
        while (!isEmpty() && transport.isReady()) {
            sendNext(transport);
        }
    }

    /** Sends all frames, even if the client does not read. */
    void sendAll(NativeFrameTransport transport) {
        while (!isEmpty()) {
            sendNext(transport);
        }
    }

    void clear() {
        full.clear();
        fullBytes = 0;
        reopen();
    }

    private void sendNext(NativeFrameTransport transport) {
        byte[] next = full.poll();
        if (next != null) {
            fullBytes -= next.length;
            transport.send(ByteBuffer.wrap(next));
            return;
        }
        ServerFrame.end(begin, open);
        ByteBuffer last = open.asBuffer();
        // Forget the frame first, because sending may report that the client is ready for more.
        reopen();
        transport.send(last);
    }

    private void reopen() {
        open.clear(MAX_RETAINED_BYTES);
        begin = NONE;
    }
}
