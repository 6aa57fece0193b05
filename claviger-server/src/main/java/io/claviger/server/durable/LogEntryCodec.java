package io.claviger.server.durable;

import io.claviger.engine.ByteReader;
import io.claviger.engine.Command;
import io.claviger.engine.CommandCodec;
import io.claviger.engine.CorruptDataException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/**
 * Encodes and decodes the entries of the log.
 *
 * <pre>
 * 1, position (1 byte), part of a snapshot  the state with which the log begins, in one or more entries
 * 2, machine time (8 bytes), commands      each command with its origin, behind its length (4 bytes)
 * </pre>
 *
 * <p>All commands of an entry are applied at its machine time, which is written just before the entry goes to the disk.
 */
final class LogEntryCodec {
    private static final int INITIAL_STATE = 1;
    private static final int COMMANDS = 2;

    /** The position of a part in its snapshot is a sum of these. A part in the middle has 0. */
    private static final int FIRST = 1;

    private static final int LAST = 2;
    private static final int PART_AT = 2;

    /**
     * The length of one part of a snapshot; readers take any. Four fit into the smallest region of the garbage
     * collector.
     */
    static final int PART_BYTES = 240 * 1024;

    private static final int TIME_AT = 1;
    private static final int HEADER_BYTES = TIME_AT + Long.BYTES;

    private LogEntryCodec() {}

    /**
     * Splits the snapshot of the initial state into the first entries of a log. Only {@link #finish} appends the last
     * one.
     */
    static final class InitialStateWriter extends OutputStream {
        private final Consumer<byte[]> log;
        private final ByteBuffer part = ByteBuffer.allocate(PART_BYTES);
        private int position = FIRST;

        InitialStateWriter(Consumer<byte[]> log) {
            this.log = log;
        }

        @Override
        public void write(int value) {
            write(new byte[] {(byte) value}, 0, 1);
        }

        @Override
        public void write(byte[] bytes, int offset, int length) {
            for (int done = 0; done < length; ) {
                if (!part.hasRemaining()) {
                    flushPart();
                }
                int count = Math.min(length - done, part.remaining());
                part.put(bytes, offset + done, count);
                done += count;
            }
        }

        void finish() {
            position |= LAST;
            flushPart();
        }

        private void flushPart() {
            log.accept(ByteBuffer.allocate(PART_AT + part.position())
                    .put((byte) INITIAL_STATE)
                    .put((byte) position)
                    .put(part.flip())
                    .array());
            part.clear();
            position = 0;
        }
    }

    /** Returns an entry with commands that {@link CommandCodec#encode} wrote. Its machine time is not set yet. */
    static byte[] of(List<byte[]> commands) {
        int size = HEADER_BYTES;
        for (byte[] command : commands) {
            size += Integer.BYTES + command.length;
        }
        ByteBuffer out = ByteBuffer.allocate(size).put((byte) COMMANDS).putLong(0);
        commands.forEach(command -> out.putInt(command.length).put(command));
        return out.array();
    }

    /** Returns whether an entry is a part of the initial state, the snapshot with which a log begins. */
    static boolean isInitialState(byte[] entry) {
        return entry.length >= PART_AT && entry[0] == INITIAL_STATE;
    }

    static boolean isFirstPart(byte[] entry) {
        return (entry[1] & FIRST) != 0;
    }

    static boolean isLastPart(byte[] entry) {
        return (entry[1] & LAST) != 0;
    }

    /** Returns the part of the snapshot in an entry of the initial state. */
    static ByteBuffer part(byte[] entry) {
        return ByteBuffer.wrap(entry, PART_AT, entry.length - PART_AT);
    }

    /** Returns a copy of an entry with the given machine time. */
    static byte[] stamped(byte[] entry, long nowNanos) {
        byte[] stamped = entry.clone();
        ByteBuffer.wrap(stamped).putLong(TIME_AT, nowNanos);
        return stamped;
    }

    static long nowNanos(byte[] entry) {
        return ByteBuffer.wrap(entry).getLong(TIME_AT);
    }

    static List<Command> commands(byte[] entry) {
        if (entry.length < HEADER_BYTES || entry[0] != COMMANDS) {
            throw new CorruptDataException("a log entry of an unknown type");
        }
        ByteBuffer in = ByteBuffer.wrap(entry).position(HEADER_BYTES);
        List<Command> commands = new ArrayList<>();
        while (in.hasRemaining()) {
            int length = new ByteReader(in).remaining() < Integer.BYTES ? -1 : in.getInt();
            if (length < 0 || length > in.remaining()) {
                throw new CorruptDataException("a truncated log entry");
            }
            byte[] command = new byte[length];
            in.get(command);
            commands.add(CommandCodec.decode(command));
        }
        return commands;
    }
}
