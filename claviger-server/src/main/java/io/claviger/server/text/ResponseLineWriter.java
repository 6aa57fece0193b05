package io.claviger.server.text;

import io.claviger.engine.OwnerKey;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/**
 * Builds a response line in an array, which is faster than in a buffer. All connections of an event loop share one
 * writer. So a line that failed, perhaps for lack of memory, must leave nothing behind for the next line, which may be
 * for another client.
 */
final class ResponseLineWriter {
    private static final int MAX_DECIMAL_DIGITS = 20;

    private byte[] line = new byte[1024];
    private int length;
    private ByteBuf out = Unpooled.EMPTY_BUFFER;

    /** Begins a line for the buffer. Discards a line that was not ended. */
    ResponseLineWriter begin(ByteBuf buffer) {
        length = 0;
        out = buffer;
        return this;
    }

    static byte[] ascii(String word) {
        return word.getBytes(StandardCharsets.US_ASCII);
    }

    ResponseLineWriter add(byte[] bytes) {
        reserve(bytes.length);
        System.arraycopy(bytes, 0, line, length, bytes.length);
        length += bytes.length;
        return this;
    }

    ResponseLineWriter add(String text) {
        return add(text.getBytes(StandardCharsets.UTF_8));
    }

    ResponseLineWriter add(OwnerKey key) {
        reserve(AsciiOwnerKeyCodec.LENGTH);
        AsciiOwnerKeyCodec.write(key, line, length);
        length += AsciiOwnerKeyCodec.LENGTH;
        return this;
    }

    /** Adds a number, which must not be negative. */
    ResponseLineWriter add(long number) {
        reserve(MAX_DECIMAL_DIGITS);
        int digits = 1;
        for (long rest = number / 10; rest != 0; rest /= 10) {
            digits++;
        }
        long rest = number;
        for (int i = length + digits - 1; i >= length; i--) {
            line[i] = (byte) ('0' + rest % 10);
            rest /= 10;
        }
        length += digits;
        return this;
    }

    /** Ends the line and copies it to the buffer. If this throws, nothing is copied. */
    void end() {
        reserve(1);
        line[length++] = '\n';
        ByteBuf buffer = out;
        int bytes = length;
        out = Unpooled.EMPTY_BUFFER;
        length = 0;
        buffer.writeBytes(line, 0, bytes);
    }

    private void reserve(int bytes) {
        if (line.length - length < bytes) {
            line = Arrays.copyOf(line, Math.max(line.length * 2, length + bytes));
        }
    }
}
