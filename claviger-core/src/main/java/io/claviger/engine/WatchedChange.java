package io.claviger.engine;

/**
 * A change of a record, or of the holders of a lock, as a watch reports it. A snapshot consists of {@link Put} or
 * {@link Granted}.
 */
public sealed interface WatchedChange {
    /** Returns the key of the record, or the name of the lock. */
    String name();

    /** Returns the number of characters in all texts. */
    default int textLength() {
        return name().length();
    }

    /** Returns the number of bytes in the value. */
    default int valueLength() {
        return 0;
    }

    /** A record was written. */
    record Put(RecordView record) implements WatchedChange {
        @Override
        public String name() {
            return record.key();
        }

        @Override
        public int valueLength() {
            return record.value().length();
        }
    }

    /** A record was deleted, or has expired. */
    record Removed(String name, boolean expired) implements WatchedChange {}

    /** A grant has begun. The actor is empty if the request named none. */
    record Granted(String name, long token, int permits, String actor, String label) implements WatchedChange {
        @Override
        public int textLength() {
            return name.length() + actor.length() + label.length();
        }
    }

    /**
     * A grant has left the holders of its lock.
     *
     * @param free whether it was the last holder, and no waiter follows it
     */
    record Ended(Granted grant, Cause cause, long heldNanos, boolean free) implements WatchedChange {
        @Override
        public String name() {
            return grant.name();
        }

        @Override
        public int textLength() {
            return grant.textLength();
        }
    }

    /** The reason for an {@link Ended}. The order is a part of the protocol. */
    enum Cause {
        RELEASED,
        HANDED_OFF,
        SESSION_CLOSED,
        SESSION_EXPIRED,
        LEASE_EXPIRED,
        REVOKED,
        MINIMUM_TIME_ENDED
    }
}
