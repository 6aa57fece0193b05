package io.claviger.engine;

import org.jspecify.annotations.Nullable;

/** The limits of the data that the engine keeps. A command that would exceed a limit is rejected. */
public final class EngineLimits {
    /**
     * The maximum number of characters in a name. It is high because tcpnetlock has no limit, and its tools derive names
     * from command lines.
     */
    public static final int MAX_NAME_LENGTH = 65_536;

    /** The maximum number of characters in a session's label. */
    public static final int MAX_LABEL_LENGTH = 1_024;

    /** The maximum number of characters in an actor's name. */
    public static final int MAX_ACTOR_LENGTH = 1_024;

    /**
     * The number of claims that a search for a deadlock checks. If there are more, the search stops and the request
     * waits.
     */
    public static final int MAX_DEADLOCK_SEARCH = 1_024;

    /** The maximum number of waiters for a name. */
    public static final int MAX_WAITERS_PER_NAME = 100_000;

    /** The maximum number of grants in the response to a client that queries the holders of a name. */
    public static final int MAX_HOLDERS_REPORTED = 1_000;

    /** The maximum number of sessions in an engine. */
    public static final int MAX_SESSIONS = 1_000_000;

    /** The maximum number of grants and waiters in a session. */
    public static final int MAX_CLAIMS_PER_SESSION = 4_000_000;

    /**
     * The maximum number of replies that a session keeps for retries. A new sequence number can therefore be at most
     * this far above the acknowledged ones.
     */
    public static final int MAX_UNACKNOWLEDGED = 16_384;

    /** The maximum number of characters in the names of these replies. */
    public static final int MAX_UNACKNOWLEDGED_CHARACTERS = 4 * 1024 * 1024;

    /** The maximum number of characters in a record's key. */
    public static final int MAX_RECORD_KEY_LENGTH = 1_024;

    /** The maximum size of a record's value: 384 KiB. */
    public static final int MAX_VALUE_BYTES = 384 * 1024;

    /** The maximum number of records in an engine. */
    public static final int MAX_RECORDS = 1_000_000;

    /**
     * The maximum size of all records in an engine: 256 MiB. Each record counts with its key and
     * {@link #RECORD_OVERHEAD_BYTES}.
     */
    public static final long MAX_RECORD_BYTES = 256L * 1024 * 1024;

    /** The approximate memory that a record needs in addition to its key and its value. */
    public static final int RECORD_OVERHEAD_BYTES = 160;

    /** The longest lease: 100 years of 365 days. */
    public static final long MAX_LEASE_NANOS = 100L * 365 * 24 * 3600 * 1_000_000_000;

    /** The shortest time to live of a session: 1 s. */
    public static final long MIN_SESSION_TTL_NANOS = 1_000_000_000L;

    /** The longest time to live of a session: 10 min. */
    public static final long MAX_SESSION_TTL_NANOS = 600L * 1_000_000_000;

    /**
     * The limit for indices and tokens: 2^53. Every programming language can hold smaller numbers exactly in a double.
     */
    public static final long MAX_NUMBER = 1L << 53;

    /**
     * The greatest number to which {@link Command.RaiseCounters} raises tokens and indices. It leaves 2^50 of them, so
     * that a wrong clock cannot use them up. In microseconds since 1970, it is in the year 2219.
     */
    public static final long MAX_FLOOR = MAX_NUMBER - (1L << 50);

    /** The capacity of a reader-writer lock: a reader takes one permit, a writer takes all. */
    public static final int READ_WRITE_CAPACITY = Integer.MAX_VALUE;

    private EngineLimits() {}

    /** Returns how much memory kept replies may take beyond the memory limit of an engine. */
    public static long replyBytes(long limitBytes) {
        return limitBytes / MemoryAdmission.REPLIES_DIVISOR + limitBytes / MemoryAdmission.RESERVE_DIVISOR;
    }

    /** Returns the maximum memory for a number of characters, in bytes. */
    static long textBytes(long characters) {
        return 2 * characters;
    }

    static boolean isLease(long leaseNanos) {
        return leaseNanos >= 0 && leaseNanos <= MAX_LEASE_NANOS;
    }

    static @Nullable Rejection validate(long leaseNanos, String actor) {
        if (!isWellFormed(actor, MAX_ACTOR_LENGTH)) {
            return Rejection.INVALID_ACTOR;
        }
        return isLease(leaseNanos) ? null : Rejection.INVALID_LEASE;
    }

    static boolean isRecordKey(String key) {
        return !key.isEmpty() && isWellFormed(key, MAX_RECORD_KEY_LENGTH);
    }

    static boolean isTimeToLive(SessionKind kind, long ttlNanos) {
        return kind == SessionKind.TIMED
                ? ttlNanos >= MIN_SESSION_TTL_NANOS && ttlNanos <= MAX_SESSION_TTL_NANOS
                : ttlNanos == 0;
    }

    /**
     * Returns whether a text has at most {@code maxLength} characters, and no unpaired surrogate. UTF-8 cannot
     * represent an unpaired surrogate.
     */
    public static boolean isWellFormed(String text, int maxLength) {
        if (text.length() > maxLength) {
            return false;
        }
        for (int i = 0; i < text.length(); i++) {
            char c = text.charAt(i);
            if (Character.isSurrogate(c)) {
                boolean pair = Character.isHighSurrogate(c)
                        && i + 1 < text.length()
                        && Character.isLowSurrogate(text.charAt(i + 1));
                if (!pair) {
                    return false;
                }
                i++;
            }
        }
        return true;
    }
}
