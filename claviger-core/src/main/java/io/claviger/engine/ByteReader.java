package io.claviger.engine;

import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Reads data that {@link ByteWriter} wrote, and does not trust the bytes. Each method throws a
 * {@link CorruptDataException} if the bytes are incomplete or do not have the expected form. Lengths are checked before
 * memory is allocated.
 */
public final class ByteReader {
    private ByteBuffer buffer;

    /** The parts after {@link #buffer}; null if there never were any. */
    private @Nullable Queue<ByteBuffer> parts;

    private long bytesInParts;

    /** Creates a reader for an array. */
    public ByteReader(byte[] bytes) {
        this(ByteBuffer.wrap(bytes));
    }

    /** Creates a reader for a buffer, from its position to its limit. */
    public ByteReader(ByteBuffer buffer) {
        this.buffer = buffer;
    }

    /** Creates a reader for consecutive parts. It removes each one that it reaches, so that its memory is freed. */
    ByteReader(Queue<ByteBuffer> parts) {
        this(ByteBuffer.allocate(0));
        this.parts = parts;
        this.bytesInParts = parts.stream().mapToLong(ByteBuffer::remaining).sum();
    }

    /** Returns the number of bytes that are left. */
    public int remaining() {
        return (int) Math.min(Integer.MAX_VALUE, buffer.remaining() + bytesInParts);
    }

    /** Reads one byte, as a number from 0 to 255. */
    public int readByte() {
        require(1);
        return buffer.get() & 0xFF;
    }

    /** Reads a number of any sign. */
    public long readNumber() {
        long folded = 0;
        for (int shift = 0; shift < 64; shift += 7) {
            int next = readByte();
            folded |= (long) (next & 0x7F) << shift;
            if (next < 0x80) {
                boolean overlong = next == 0 && shift > 0;
                if (overlong || (shift == 63 && next > 1)) {
                    break;
                }
                return (folded >>> 1) ^ -(folded & 1);
            }
        }
        throw new CorruptDataException("a number in no form that is written, before position " + buffer.position());
    }

    /** Reads a number that fits into 32 bits. */
    public int readInt() {
        long value = readNumber();
        if (value != (int) value) {
            throw new CorruptDataException("a number beyond 32 bits before position " + buffer.position());
        }
        return (int) value;
    }

    /**
     * Reads the number of elements that follow. Each element takes at least one byte, so the number cannot exceed the
     * bytes that are left.
     */
    public int readCount() {
        long count = readNumber();
        if (count < 0 || count > remaining()) {
            throw new CorruptDataException("a count of " + count + " with " + remaining() + " bytes left");
        }
        return (int) count;
    }

    /** Reads a boolean. */
    public boolean readFlag() {
        int value = readByte();
        if (value > 1) {
            throw new CorruptDataException("a flag of " + value + " before position " + buffer.position());
        }
        return value == 1;
    }

    /** Reads a constant of an enum. */
    public <E extends Enum<E>> E readEnum(E[] values) {
        int ordinal = readByte();
        if (ordinal >= values.length) {
            throw new CorruptDataException("unknown value " + ordinal + " of "
                    + values[0].getDeclaringClass().getSimpleName());
        }
        return values[ordinal];
    }

    /** Reads a key of 128 bits. */
    public OwnerKey readKey() {
        require(16);
        return new OwnerKey(buffer.getLong(), buffer.getLong());
    }

    /** Reads a text. */
    public String readText() {
        int length = readCount();
        if (length == 0) {
            return "";
        }
        require(length);
        byte[] bytes = new byte[length];
        buffer.get(bytes);
        try {
            return isAscii(bytes)
                    ? new String(bytes, StandardCharsets.ISO_8859_1)
                    : StandardCharsets.UTF_8
                            .newDecoder()
                            .decode(ByteBuffer.wrap(bytes))
                            .toString();
        } catch (CharacterCodingException malformed) {
            throw new CorruptDataException("a text that is not UTF-8 before position " + buffer.position());
        }
    }

    private static boolean isAscii(byte[] bytes) {
        for (byte each : bytes) {
            if (each < 0) {
                return false;
            }
        }
        return true;
    }

    /** Reads the number of bytes, and then the bytes. */
    public Bytes readBytes() {
        ByteBuffer slice = readSlice(readCount());
        byte[] content = new byte[slice.remaining()];
        slice.get(content);
        return Bytes.copyOf(content);
    }

    /** Reads the number of elements, and then the elements. */
    public <T> List<T> readAll(Supplier<T> reader) {
        int count = readCount();
        if (count <= 1) {
            // Each lock of a listing has two such lists.
            return count == 0 ? List.of() : List.of(reader.get());
        }
        List<T> elements = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            elements.add(reader.get());
        }
        return List.copyOf(elements);
    }

    /** Reads the length of a part, and returns a reader for that part. This reader continues after the part. */
    public ByteReader readPart() {
        return new ByteReader(readSlice(readCount()));
    }

    private ByteBuffer readSlice(int length) {
        require(length);
        ByteBuffer slice = buffer.slice(buffer.position(), length);
        buffer.position(buffer.position() + length);
        return slice;
    }

    private void require(int length) {
        if (buffer.remaining() < length) {
            refill(length);
        }
    }

    /** A method of its own, so that {@link #require} is short enough for Java's first compiler to inline it. */
    private void refill(int length) {
        if (parts == null || remaining() < length) {
            throw new CorruptDataException("cut at position " + buffer.position() + ": " + length + " bytes expected, "
                    + remaining() + " left");
        }
        while (buffer.remaining() < length) {
            ByteBuffer next = parts.remove();
            bytesInParts -= next.remaining();
            buffer = buffer.hasRemaining()
                    ? ByteBuffer.allocate(buffer.remaining() + next.remaining())
                            .put(buffer)
                            .put(next)
                            .flip()
                    : next;
        }
    }
}
