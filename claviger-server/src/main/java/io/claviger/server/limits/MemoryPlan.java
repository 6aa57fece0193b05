package io.claviger.server.limits;

import io.claviger.engine.ChangeLog;
import io.claviger.engine.Command;
import io.claviger.engine.EngineLimits;
import io.claviger.wire.NativeProtocol;

/**
 * Divides a server's heap between everything that clients can make it keep. All figures are bytes.
 *
 * <p>All parts can be full at once: {@link #total()} leaves an eighth of the heap to the program and the garbage collector.
 * Only the copy for a snapshot has no part. It uses free memory, and yields it when memory runs short.
 */
public record MemoryPlan(long heap) {
    /** The plan for the heap of this process. */
    public static final MemoryPlan OF_PROCESS =
            new MemoryPlan(Runtime.getRuntime().maxMemory());

    private static final long MIB = 1L << 20;

    /** Returns the limit of locks, sessions and records. */
    public long state() {
        return heap / 3;
    }

    /** Returns the part of {@link #state()} that records may take. */
    public long records() {
        return Math.min(heap / 4, EngineLimits.MAX_RECORD_BYTES);
    }

    /**
     * Returns the command that gives an engine its limits. Records from a larger heap can exceed them. A little room then remains
     * for sessions and locks, without which no client could delete a record.
     */
    public Command.LimitMemory engineLimits(long recordBytes) {
        return new Command.LimitMemory(records(), Math.max(state(), recordBytes + heap / 48));
    }

    /** Returns what unacknowledged replies may add to a full state. */
    public long replies() {
        return EngineLimits.replyBytes(state());
    }

    /** Returns the limit of connections, with the HTTP calls that wait on them. */
    public long connections() {
        return heap / 4;
    }

    /** Returns the limit of unfinished requests and unread responses. */
    public long backlog() {
        return heap / 16;
    }

    /** Returns the limit of long HTTP bodies in progress. */
    public long bodies() {
        return heap / 32;
    }

    /** Returns the limit of the commands that wait for the disk. */
    public long waitingForDisk() {
        return Math.min(heap / 32, 128 * MIB);
    }

    /** Returns the limit of the ids of deleted HTTP requests. */
    public long endedRequests() {
        return heap / 32;
    }

    /** Returns the limit of the texts in the history. Half of it is for the events of other nodes. */
    public long history() {
        return Math.min(heap / 48, 32 * MIB);
    }

    /** Returns the limit of one lock's holders in a response, which is less than a frame. */
    public long page() {
        return Math.min(heap / 96, NativeProtocol.MAX_SERVER_FRAME_BYTES * 3L / 4);
    }

    /** Returns the limit of the scans that list jobs and records for the console. */
    public long scans() {
        return heap / 96;
    }

    /** Returns the limit of the newest changes, which watches read. */
    public long changes() {
        return Math.min(heap / 96, ChangeLog.MAX_BYTES);
    }

    /** Returns the limit of open watches. */
    public long watches() {
        return heap / 48;
    }

    /** Returns how much of the heap the copy for a snapshot must leave free. */
    public long freeBesideCopy() {
        return Math.min(heap / 16, 64 * MIB);
    }

    /** Returns the sum of all parts. */
    public long total() {
        return state()
                + replies()
                + connections()
                + backlog()
                + bodies()
                + waitingForDisk()
                + endedRequests()
                + history()
                + changes()
                + watches()
                + scans()
                + page();
    }
}
