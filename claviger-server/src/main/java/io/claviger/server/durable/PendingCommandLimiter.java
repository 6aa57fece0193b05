package io.claviger.server.durable;

import io.claviger.engine.Command;
import io.claviger.engine.LockMachine;
import io.claviger.server.sequencer.CommandMemoryEstimator;
import java.util.HashSet;
import java.util.Set;

/**
 * Limits the memory of the commands and rejections that wait for the disk. As it fills, three things happen in turn:
 *
 * <ol>
 *   <li>The allowance of each connection shrinks, so clients with many pending commands are slowed.
 *   <li>Commands that store something are rejected, long ones first.
 *   <li>Commands without a live session fail at once, so new connections add nothing. Each live session can still
 *       renew and release, one command at a time.
 * </ol>
 *
 * <p>Confined to the engine's thread, except for {@link #allowanceBytes()}.
 */
final class PendingCommandLimiter {
    /** No valid command that renews or ends something takes more memory than this. */
    static final int LONG_BYTES = 8 * 1024;

    private static final int ALLOWANCE_DIVISOR = 8;

    /** The part of the limit that long commands leave to short ones. The sessions may overrun the limit by as much. */
    private static final int RESERVE_DIVISOR = 4;

    /** A command is accepted if it leaves room for this many commands of its size, or leaves the reserve free. */
    private static final int HEADROOM_COMMANDS = 16;

    private final long limit;
    private final Set<Long> openingSessions = new HashSet<>();
    private volatile long bytes;

    PendingCommandLimiter(long limitBytes) {
        this.limit = limitBytes;
    }

    long allowanceBytes() {
        return Math.min(CommandMemoryEstimator.MAX_PER_CONNECTION, Math.max(0, limit - bytes) / ALLOWANCE_DIVISOR);
    }

    boolean hasRoomFor(int commandBytes) {
        long left = Math.min((long) HEADROOM_COMMANDS * commandBytes, limit / RESERVE_DIVISOR);
        return bytes == 0 || bytes + commandBytes + left <= limit;
    }

    /** Returns whether a command may not even wait for its rejection. */
    boolean failsAtOnce(Command command, LockMachine machine) {
        if (bytes < limit + limit / RESERVE_DIVISOR || command instanceof Command.LimitMemory) {
            return false;
        }
        long session = command instanceof Command.DetachSession detach
                ? detach.session()
                : command.origin().session();
        return !machine.hasSession(session) && !openingSessions.contains(session);
    }

    @SuppressWarnings("NonAtomicVolatileUpdate") // Only one thread writes.
    void add(CommandBatch.PendingCommand item) {
        bytes += item.bytes();
        if (item.command() instanceof Command.OpenSession open) {
            openingSessions.add(open.session());
        }
    }

    @SuppressWarnings("NonAtomicVolatileUpdate") // Only one thread writes.
    void remove(CommandBatch.PendingCommand item) {
        bytes -= item.bytes();
        if (item.command() instanceof Command.OpenSession open) {
            openingSessions.remove(open.session());
        }
    }
}
