package io.claviger.engine;

import java.util.List;

/**
 * A result of a command. The first event of a step is the reply to the command ({@link Reply}). The others are notifications
 * for sessions ({@link Notice}), in the order in which they happened.
 */
public sealed interface Event {

    /** Returns the id of the session that this event concerns; 0 for none. */
    long session();

    /** A reply to a command. */
    sealed interface Reply extends Event {}

    /** An event that a session gets without a command of its own. */
    sealed interface Notice extends Event {}

    /**
     * The claim holds its permits. This is a reply if it was granted at once, and a notification if it waited.
     *
     * @param token the fencing token, which is greater than that of every earlier grant
     * @param leaseNanos the length of the lease, which starts now; 0 for none
     */
    record Granted(long session, OwnerKey key, String name, int permits, long token, long leaseNanos)
            implements Reply, Notice {}

    /** The claim waits in the queue. */
    record Queued(long session, OwnerKey key, String name) implements Reply {}

    /**
     * A request that may not wait was not granted: too few permits were free, or other requests waited. Nothing stays
     * behind.
     */
    record NotGranted(long session, OwnerKey key, String name) implements Reply {}

    /**
     * The claim no longer waits. If the withdrawal has a number, it also stops a delayed acquire command: one with this
     * key and a lower number is refused (S9).
     */
    record Withdrawn(long session, OwnerKey key) implements Reply {}

    /** The grant was released. */
    record Released(long session, OwnerKey key, String name, long token) implements Reply {}

    /**
     * The lease was renewed. It starts at the time when the command was first applied. {@code leaseNanos} is 0 if the
     * grant has no lease.
     */
    record Renewed(long session, OwnerKey key, long token, long leaseNanos) implements Reply {}

    /** The key holds no grant. Nothing was changed (S4). */
    record NotHeld(long session, OwnerKey key) implements Reply {}

    /** The grant is parked. Its previous holder no longer holds it, and another client can adopt it. */
    record HandedOff(long session, OwnerKey key) implements Reply {}

    /**
     * The request would wait forever, so it was refused. No release outside the cycle can end the wait.
     *
     * @param cycle the waits that form the cycle. Each actor waits for a name that the next one holds, and the last
     *     actor waits for the first
     */
    record Deadlock(long session, OwnerKey key, List<Wait> cycle) implements Reply {}

    /**
     * A step of a cycle: an actor that waits for a name.
     *
     * @param actor the actor that waits; empty if the request has no actor
     * @param name the name that it waits for
     */
    record Wait(String actor, String name) {}

    /** The session is open. */
    record SessionOpened(long session) implements Reply {}

    /** The session has a new connection epoch. Commands of older connection epochs no longer have an effect. */
    record SessionAttached(long session, int attachment) implements Reply {}

    /** The client of the session has disconnected for good. The grants of the session stay. */
    record SessionDetached(long session) implements Reply {}

    /**
     * The session was renewed, and so were the leases of its grants that are not revoked. Their time starts when the
     * command was first applied. A client that repeats the command must therefore count from the first sending.
     */
    record SessionRenewed(long session) implements Reply {}

    /**
     * The session has ended, with all its grants and waiters. This is the reply to a command that ends the session, and
     * otherwise a notification.
     */
    record SessionEnded(long session, EndReason reason) implements Reply, Notice {}

    /** An administrator revoked {@code count} grants of the name. */
    record Revoked(String name, int count) implements Reply {
        @Override
        public long session() {
            return 0;
        }
    }

    /** The record was written with this version. */
    record RecordPut(long session, long version) implements Reply {}

    /**
     * The record does not exist any more. {@code version} is the version of the deleted record; 0 if there was none.
     */
    record RecordDeleted(long session, long version) implements Reply {}

    /**
     * The record does not have the expected version. {@code version} is its current version; 0 if there is no record.
     * Nothing was changed.
     */
    record VersionMismatch(long session, long version) implements Reply {}

    /** The command has ended {@code expired} sessions, grants and records. */
    record Ticked(int expired) implements Reply {
        @Override
        public long session() {
            return 0;
        }
    }

    /** The new limits for all records, and for all data of clients, in bytes. */
    record MemoryLimited(long recordBytes, long allBytes) implements Reply {
        @Override
        public long session() {
            return 0;
        }
    }

    /**
     * The command was refused, and changed nothing.
     *
     * @param denial why the client's identity may not do this, as a sentence for people; empty for every other cause.
     *     Only a server sets it, never the engine
     * @param detail the limit that was reached and the remedy, for people; empty if the reason says all that is known.
     *     Only a server sets it. Unlike a denial, it does not change how a client treats the rejection
     */
    record Rejected(long session, Rejection reason, String denial, String detail) implements Reply {
        /** Creates a rejection that does not depend on the client's identity. */
        public Rejected(long session, Rejection reason) {
            this(session, reason, "", "");
        }

        /** Returns the rejection for an identity that lacks a role. */
        public static Rejected notAllowed(long session, String denial) {
            return new Rejected(session, Rejection.INVALID_NAME, denial, "");
        }

        /** Returns the rejection for an identity that has reached one of its limits. */
        public static Rejected atLimit(long session, String denial) {
            return new Rejected(session, Rejection.TOO_MANY_CLAIMS, denial, "");
        }

        /** Returns this rejection with a detail. */
        public Rejected withDetail(String text) {
            return new Rejected(session, reason, denial, text);
        }

        /** Returns whether the client's identity lacks a role. */
        public boolean isNotAllowed() {
            return !denial.isEmpty() && !isAtLimit();
        }

        /** Returns whether the client's identity has reached one of its limits. */
        public boolean isAtLimit() {
            return !denial.isEmpty() && reason == Rejection.TOO_MANY_CLAIMS;
        }
    }

    /**
     * A server has withdrawn a waiting request, because the client's identity has lost the role for it. The engine
     * never returns this event.
     *
     * @param denial the reason, as in {@link Rejected}
     */
    record Dismissed(long session, OwnerKey key, String denial) implements Notice {
        /** Returns the rejection that a new request for the lock would get. */
        public Rejected asRejection() {
            return Rejected.notAllowed(session, denial);
        }
    }

    /**
     * The holder has lost its grant and must stop. After {@code EXPIRED} and {@code RELEASED}, the grant has ended.
     * After {@code REVOKED}, it has ended if the revocation was immediate. Otherwise it ends when the holder releases
     * it or when its validity has passed.
     */
    record Lost(long session, OwnerKey key, String name, long token, LossReason reason) implements Notice {}
}
