package io.claviger.server.durable;

/**
 * Decides whether the sequencer may write another entry while earlier ones are pending. Otherwise the commands wait, and
 * share the next entry and its cost.
 *
 * <p>The log says how many entries keep near nodes busy. With distant nodes, commands would wait for each other's round
 * trips, so the window has an entry for each 0.5 ms that the fastest recent commit has taken.
 *
 * <p>The window is narrow again as soon as the oldest entry is overdue. Each entry reads the engine's clock, so further
 * entries would let leases expire while the disks stall or the quorum is lost (S6).
 *
 * <p>Confined to the event loop.
 */
final class PendingEntryWindow {
    /** Far below the length of JRaft's queues. {@link PendingCommandLimiter} limits the memory, whatever this number is. */
    static final int MAX_ENTRIES = 64;

    private static final long NANOS_PER_ENTRY = 500_000;

    /** An entry is overdue after this many times the fastest commit. */
    private static final int OVERDUE_FACTOR = 4;

    /** A slower commit has met a stall. So an entry is overdue within a second, which is one step of the engine's clock. */
    private static final long FARTHEST_NANOS = 250_000_000;

    /** A commit counts for one to two of these periods, because the nodes of the quorum can change. */
    private static final long PERIOD_NANOS = 5_000_000_000L;

    private final int narrowEntries;
    private long periodStartNanos;
    private long fastestNanos = Long.MAX_VALUE;
    private long previousFastestNanos = Long.MAX_VALUE;

    /** Creates a window that always allows {@code narrowEntries}. */
    PendingEntryWindow(int narrowEntries, long nowNanos) {
        this.narrowEntries = narrowEntries;
        this.periodStartNanos = nowNanos;
    }

    /** Returns whether there is room beside the pending entries, of which the oldest was written this long ago. */
    boolean hasRoom(int pending, long oldestAgeNanos) {
        long fastest = Math.min(fastestNanos, previousFastestNanos);
        return pending < narrowEntries
                || (fastest <= FARTHEST_NANOS
                        && pending < Math.min(MAX_ENTRIES, fastest / NANOS_PER_ENTRY)
                        && oldestAgeNanos < OVERDUE_FACTOR * fastest);
    }

    void committed(long writtenNanos, long nowNanos) {
        if (nowNanos - periodStartNanos >= PERIOD_NANOS) {
            periodStartNanos = nowNanos;
            previousFastestNanos = fastestNanos;
            fastestNanos = Long.MAX_VALUE;
        }
        fastestNanos = Math.min(fastestNanos, nowNanos - writtenNanos);
    }
}
