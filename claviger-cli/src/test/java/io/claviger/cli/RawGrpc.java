package io.claviger.cli;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/** Builds the bytes that a client sends on a gRPC connection, also those that a regular client would not send. */
final class RawGrpc {
    private static final int MAX_FRAME_BYTES = 16 * 1024;
    private static final int DATA = 0;
    private static final int HEADERS = 1;
    private static final int SETTINGS = 4;
    private static final int END_STREAM = 1;
    private static final int END_HEADERS = 4;

    private final ByteArrayOutputStream out = new ByteArrayOutputStream();
    private int stream;

    RawGrpc() {
        out.writeBytes("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
        frame(SETTINGS, 0, new byte[0]);
    }

    /** Adds a whole call. */
    void call(String path, byte[] message) {
        beginCall(path);
        beginMessage(message.length);
        for (int from = 0; from < message.length; from += MAX_FRAME_BYTES) {
            data(Arrays.copyOfRange(message, from, Math.min(message.length, from + MAX_FRAME_BYTES)));
        }
        frame(DATA, END_STREAM, new byte[0]);
    }

    void beginCall(String path) {
        stream += stream == 0 ? 1 : 2;
        ByteArrayOutputStream headers = new ByteArrayOutputStream();
        header(headers, ":method", "POST");
        header(headers, ":scheme", "http");
        header(headers, ":path", path);
        header(headers, ":authority", "localhost");
        header(headers, "content-type", "application/grpc");
        header(headers, "te", "trailers");
        frame(HEADERS, END_HEADERS, headers.toByteArray());
    }

    /** Announces the length of a message. */
    void beginMessage(int bytes) {
        data(ByteBuffer.allocate(5).put((byte) 0).putInt(bytes).array());
    }

    void data(byte[] content) {
        frame(DATA, 0, content);
    }

    byte[] toByteArray() {
        return out.toByteArray();
    }

    private void frame(int type, int flags, byte[] content) {
        out.writeBytes(ByteBuffer.allocate(9)
                .put((byte) (content.length >> 16))
                .putShort((short) content.length)
                .put((byte) type)
                .put((byte) flags)
                .putInt(stream)
                .array());
        out.writeBytes(content);
    }

    /** Writes a header in the format of HPACK, without compression. */
    private static void header(ByteArrayOutputStream out, String name, String value) {
        out.write(0);
        out.write(name.length());
        out.writeBytes(name.getBytes(StandardCharsets.US_ASCII));
        out.write(value.length());
        out.writeBytes(value.getBytes(StandardCharsets.US_ASCII));
    }
}
