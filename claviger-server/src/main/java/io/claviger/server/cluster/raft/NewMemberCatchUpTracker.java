package io.claviger.server.cluster.raft;

import io.claviger.server.cluster.port.Member;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Tracks a new node that catches up with the log before it becomes a member. Decides how many entries it may still lack
 * then, and when the leader gives up. Confined to one thread.
 *
 * <p>Under steady writes a node always lacks the entries of its last round trips, and no fixed number suits both a busy
 * and an idle cluster. So the limit is a time: the node may lack the entries of the last few seconds.
 */
final class NewMemberCatchUpTracker {
    /** A node has caught up if it has all entries that are older than this. */
    static final long MAX_LAG_SECONDS = 5;

    /** How long the node may stay silent. A cold JVM needs some of that. */
    static final long SILENCE_TIMEOUT_SECONDS = 20;

    /** How long the node may make no progress. */
    static final long STALL_TIMEOUT_SECONDS = 45;

    static final long TOTAL_TIMEOUT_MINUTES = 60;

    private static final double MIB = 1 << 20;

    /** The index of the leader's last entry at some moment. */
    private record IndexSample(long nanos, long last) {}

    private final Member node;
    private final PeerContactTracker contacts;
    private final LongSupplier clock;
    private final long startNanos;
    private final Deque<IndexSample> recent = new ArrayDeque<>();
    private long lastProgressNanos;
    private long matchIndex;
    private long lag;
    private long minLag = Long.MAX_VALUE;
    private long copiedBytes;
    private long maxCopiedBytes;
    private boolean isCopying;

    NewMemberCatchUpTracker(Member node, PeerContactTracker contacts, LongSupplier clock) {
        this.node = node;
        this.contacts = contacts;
        this.clock = clock;
        this.startNanos = clock.getAsLong();
        this.lastProgressNanos = startNanos;
        this.copiedBytes = contacts.copiedBytes(node.peer());
    }

    /** Updates the progress of the node. {@code last} is the index of the leader's last entry. */
    void observe(long last) {
        long now = clock.getAsLong();
        recent.add(new IndexSample(now, last));
        while (now - recent.element().nanos > TimeUnit.SECONDS.toNanos(MAX_LAG_SECONDS)) {
            recent.remove();
        }
        long bytes = contacts.copiedBytes(node.peer());
        long acknowledged = contacts.of(node.peer()).matchIndex();
        // A download that fails and begins again is no progress.
        if (bytes != copiedBytes && bytes > maxCopiedBytes) {
            maxCopiedBytes = bytes;
            lastProgressNanos = now;
        }
        isCopying = acknowledged == matchIndex && (isCopying || bytes != copiedBytes);
        copiedBytes = bytes;
        matchIndex = acknowledged;
        lag = Math.max(0, last - matchIndex);
        if (lag < minLag) {
            minLag = lag;
            maxCopiedBytes = 0;
            lastProgressNanos = now;
        }
    }

    /** Returns how many entries the node may lack. They are all newer than the first observation. */
    int margin() {
        return (int) Math.min(Integer.MAX_VALUE, recent.getLast().last - recent.getFirst().last);
    }

    /** Returns the state of the node, as a phrase to put after its name. */
    String text() {
        if (silentSeconds() >= PeerContactTracker.UNRESPONSIVE_SECONDS) {
            return "does not answer";
        }
        String data = isCopying
                ? String.format(Locale.ROOT, "has copied %.1f MiB of the snapshot", copiedBytes / MIB)
                : "lags by " + lag + (lag == 1 ? " entry" : " entries");
        return data
                + switch (contacts.diskFault(node.peer())) {
                    case READY -> "";
                    case FULL -> ", and its disk is full";
                    case HANGING ->
                        matchIndex > 0 || secondsSince(startNanos) >= PeerContactTracker.UNRESPONSIVE_SECONDS
                                ? ", and its disk hangs"
                                : "";
                };
    }

    /** Returns why the leader should give up now, as a phrase to put after the name of the node. */
    Optional<String> problem() {
        if (silentSeconds() >= SILENCE_TIMEOUT_SECONDS) {
            return Optional.of("has not answered for " + SILENCE_TIMEOUT_SECONDS + " s. Check that it runs at "
                    + node.address() + ", and read its log");
        }
        boolean isStalled = secondsSince(lastProgressNanos) >= STALL_TIMEOUT_SECONDS;
        if (!isStalled && secondsSince(startNanos) < TimeUnit.MINUTES.toSeconds(TOTAL_TIMEOUT_MINUTES)) {
            return Optional.empty();
        }
        return Optional.of(text()
                + (isStalled
                        ? ". It has come no closer for " + STALL_TIMEOUT_SECONDS + " s"
                        : ". It has not caught up in " + TOTAL_TIMEOUT_MINUTES + " minutes")
                + ". Check its log, its disk and its network, or try again when there are fewer writes");
    }

    private long silentSeconds() {
        return Math.min(secondsSince(startNanos), TimeUnit.MILLISECONDS.toSeconds(contacts.silentMillis(node.peer())));
    }

    private long secondsSince(long nanos) {
        return TimeUnit.NANOSECONDS.toSeconds(clock.getAsLong() - nanos);
    }
}
