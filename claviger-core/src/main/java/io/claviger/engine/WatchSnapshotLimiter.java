package io.claviger.engine;

/** Counts the entries of a watch's snapshot against its limits. */
public final class WatchSnapshotLimiter {
    /** The maximum number of records or holders in a snapshot. */
    public static final int MAX_ENTRIES = 10_000;

    /** The maximum number of characters of names and labels, and bytes of values, in a snapshot. */
    public static final int MAX_BYTES = 4 * 1024 * 1024;

    /** The message for a snapshot beyond a limit. */
    public static final String TOO_LARGE =
            "the snapshot of this watch has more than 10,000 entries or 4 MiB; use a longer prefix";

    private int entries;
    private long bytes;

    /** Counts an entry. */
    public void add(int length) {
        entries++;
        bytes += length;
    }

    /** Returns whether the entries so far are within the limits. */
    public boolean fits() {
        return entries <= MAX_ENTRIES && bytes <= MAX_BYTES;
    }
}
