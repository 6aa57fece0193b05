package io.claviger.server.durable;

import io.claviger.engine.Command;
import io.claviger.engine.LockMachine;
import io.claviger.server.sequencer.CommandBytes;
import java.util.HashSet;
import java.util.Set;

/**
 * Limits the memory of the commands and rejections that wait for the disk. As it fills, three things happen in turn:
 *
 * <ol>
 *   <li>The allowance of each connection shrinks, so clients with many unanswered commands are slowed.
 *   <li>Commands that store something are rejected, long ones first.
 *   <li>Commands without a live session fail at once, so new connections add nothing. Each live session can still
 *       renew and release, one command at a time.
 * </ol>
 *
 * <p>Confined to the engine's thread, except for {@link #allowanceBytes()}.
 */
final class WaitingCommands {
    /** No valid command that renews or ends something takes more memory than this. */
    static final int LONG_BYTES = 8 * 1024;

    private static final int PART_OF_FREE = 8;

    /** The part of the limit that long commands leave to short ones. The sessions may overrun the limit by as much. */
    private static final int PART_OF_RESERVE = 4;

    /** A command is accepted if it leaves room for this many commands of its size, or leaves the reserve free. */
    private static final int ROOM_FOR = 16;

    private final long limit;
    private final Set<Long> opening = new HashSet<>();
    private volatile long bytes;

    WaitingCommands(long limitBytes) {
        this.limit = limitBytes;
    }

    long allowanceBytes() {
        return Math.min(CommandBytes.MAX_PER_CONNECTION, Math.max(0, limit - bytes) / PART_OF_FREE);
    }

    boolean hasRoomFor(int commandBytes) {
        long left = Math.min((long) ROOM_FOR * commandBytes, limit / PART_OF_RESERVE);
        return bytes == 0 || bytes + commandBytes + left <= limit;
    }

    /** Returns whether a command may not even wait for its rejection. */
    boolean shutsOut(Command command, LockMachine machine) {
        if (bytes < limit + limit / PART_OF_RESERVE || command instanceof Command.LimitMemory) {
            return false;
        }
        long session = command instanceof Command.DetachSession detach
                ? detach.session()
                : command.origin().session();
        return !machine.hasSession(session) && !opening.contains(session);
    }

    @SuppressWarnings("NonAtomicVolatileUpdate") // Only one thread writes.
    void add(Batch.Item item) {
        bytes += item.bytes();
        if (item.command() instanceof Command.OpenSession open) {
            opening.add(open.session());
        }
    }

    @SuppressWarnings("NonAtomicVolatileUpdate") // Only one thread writes.
    void remove(Batch.Item item) {
        bytes -= item.bytes();
        if (item.command() instanceof Command.OpenSession open) {
            opening.remove(open.session());
        }
    }
}
