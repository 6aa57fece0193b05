package io.claviger.engine;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Collection;
import java.util.function.Consumer;

/**
 * A buffer of bytes that grows as needed. Numbers have a variable length, with seven bits in each byte, the lowest
 * first (LEB128). Negative numbers are mapped to positive ones first (zigzag). Keys have 16 bytes. Texts are UTF-8,
 * after their length in bytes.
 */
public final class ByteWriter {
    /** The maximum length of an array in a JVM. */
    private static final int MAX_SIZE = Integer.MAX_VALUE - 8;

    private static final int INITIAL_BYTES = 64;

    private byte[] bytes = new byte[INITIAL_BYTES];
    private int size;

    /** Creates an empty buffer. */
    public ByteWriter() {}

    /** Returns the number of bytes. */
    public int size() {
        return size;
    }

    /**
     * Removes all bytes. An internal array of more than {@code keptBytes} is replaced by a small one, so that a single
     * long message does not occupy memory forever.
     */
    public void clear(int keptBytes) {
        size = 0;
        if (bytes.length > keptBytes) {
            bytes = new byte[INITIAL_BYTES];
        }
    }

    /** Writes one byte. */
    public void writeByte(int value) {
        ensure(1);
        bytes[size++] = (byte) value;
    }

    /** Writes a boolean as one byte. */
    public void writeFlag(boolean value) {
        writeByte(value ? 1 : 0);
    }

    /**
     * Writes the position of a constant in its enum. New constants must be added at the end, and a test checks the
     * order.
     */
    @SuppressWarnings("EnumOrdinal")
    public void writeEnum(Enum<?> value) {
        writeByte(value.ordinal());
    }

    /** Writes a number of any sign in 1 to 10 bytes. */
    public void writeNumber(long value) {
        long rest = (value << 1) ^ (value >> 63);
        ensure(10);
        while ((rest & ~0x7FL) != 0) {
            bytes[size++] = (byte) ((rest & 0x7F) | 0x80);
            rest >>>= 7;
        }
        bytes[size++] = (byte) rest;
    }

    /** Writes a key of 128 bits. */
    public void writeKey(OwnerKey key) {
        writeFixed(key.high(), Long.BYTES);
        writeFixed(key.low(), Long.BYTES);
    }

    /**
     * Writes a text.
     *
     * @throws IllegalArgumentException if the text is not well-formed Unicode: an unpaired surrogate has no form in
     *     UTF-8
     */
    public void writeText(String text) {
        if (!EngineLimits.isWellFormed(text, Integer.MAX_VALUE)) {
            throw new IllegalArgumentException("a text that is not well-formed Unicode cannot be written");
        }
        writeBytes(text.getBytes(StandardCharsets.UTF_8));
    }

    /** Writes the number of bytes, and then the bytes. */
    public void writeBytes(byte[] content) {
        writeNumber(content.length);
        ensure(content.length);
        System.arraycopy(content, 0, bytes, size, content.length);
        size += content.length;
    }

    /** Writes bytes without their number. */
    public void writeRaw(ByteBuffer content) {
        int length = content.remaining();
        ensure(length);
        content.get(bytes, size, length);
        size += length;
    }

    /** Writes the number of elements, and then the elements. */
    public <T> void writeAll(Collection<T> elements, Consumer<T> writer) {
        writeNumber(elements.size());
        elements.forEach(writer);
    }

    /** Starts a part that a reader can skip. Returns its position, which is an argument of {@link #endPart}. */
    public int beginPart() {
        return size;
    }

    /** Ends a part, and inserts its length before it. */
    public void endPart(int begin) {
        int length = size - begin;
        writeNumber(length);
        int prefix = size - begin - length;
        // The length was written after the part, to find out how many bytes it takes. Move it before the part.
        byte[] written = Arrays.copyOfRange(bytes, size - prefix, size);
        System.arraycopy(bytes, begin, bytes, begin + prefix, length);
        System.arraycopy(written, 0, bytes, begin, prefix);
    }

    /** Writes a number as four bytes, the highest first. */
    public void writeInt(int value) {
        writeFixed(value, Integer.BYTES);
    }

    /** Replaces four bytes that {@link #writeInt} wrote. */
    public void setInt(int at, int value) {
        ByteBuffer.wrap(bytes).putInt(at, value);
    }

    /** Returns a copy of the bytes. */
    public byte[] toByteArray() {
        return Arrays.copyOf(bytes, size);
    }

    /** Returns a view of the bytes, without a copy. It is valid until the next change. */
    public ByteBuffer asBuffer() {
        return ByteBuffer.wrap(bytes, 0, size);
    }

    private void writeFixed(long value, int length) {
        for (int shift = (length - 1) * Byte.SIZE; shift >= 0; shift -= Byte.SIZE) {
            writeByte((int) (value >>> shift));
        }
    }

    private void ensure(int more) {
        if (more > bytes.length - size) {
            if (more > MAX_SIZE - size) {
                throw new IllegalStateException("more than 2 GiB cannot be written in one piece");
            }
            bytes = Arrays.copyOf(bytes, (int) Math.min(MAX_SIZE, Math.max(size + (long) more, bytes.length * 2L)));
        }
    }
}
