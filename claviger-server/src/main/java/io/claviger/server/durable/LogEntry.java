package io.claviger.server.durable;

import io.claviger.engine.ByteReader;
import io.claviger.engine.Command;
import io.claviger.engine.CommandCodec;
import io.claviger.engine.CorruptDataException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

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
final class LogEntry {
    private static final int BEGINNING = 1;
    private static final int COMMANDS = 2;

    /** The position of a part in its snapshot is a sum of these. A part in the middle has 0. */
    private static final int FIRST = 1;

    private static final int LAST = 2;
    private static final int PART_AT = 2;

    /** The length of one part of a snapshot. */
    private static final int PART_BYTES = 512 * 1024;

    private static final int TIME_AT = 1;
    private static final int HEADER_BYTES = TIME_AT + Long.BYTES;

    private LogEntry() {}

    /** Returns the first entries of a log, which contain a snapshot. */
    static List<byte[]> beginning(byte[] snapshot) {
        List<byte[]> entries = new ArrayList<>();
        for (int at = 0; at < snapshot.length; at += PART_BYTES) {
            int length = Math.min(PART_BYTES, snapshot.length - at);
            int position = (at == 0 ? FIRST : 0) + (at + length == snapshot.length ? LAST : 0);
            entries.add(ByteBuffer.allocate(PART_AT + length)
                    .put((byte) BEGINNING)
                    .put((byte) position)
                    .put(snapshot, at, length)
                    .array());
        }
        return entries;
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

    /** Returns whether an entry is a part of the snapshot at the beginning of a log. */
    static boolean isBeginning(byte[] entry) {
        return entry.length >= PART_AT && entry[0] == BEGINNING;
    }

    static boolean isFirstPart(byte[] entry) {
        return (entry[1] & FIRST) != 0;
    }

    static boolean isLastPart(byte[] entry) {
        return (entry[1] & LAST) != 0;
    }

    /** Returns the part of the snapshot in an entry of the beginning. */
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
