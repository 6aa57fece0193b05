package io.claviger.engine;

import java.util.Optional;

/**
 * A command for the engine, which applies it as one step. The set of commands is closed, and each command applies
 * itself.
 *
 * <p>Three subtypes determine the sender of a command: a client, an administrator, or only the server itself.
 */
public sealed interface Command {

    /** A command that any client may send, for its own session. */
    sealed interface ClientCommand extends Command {}

    /** A command that only an administrator may send. */
    sealed interface AdminCommand extends Command {}

    /** A command that only the server creates. No connection may send one. */
    sealed interface NodeCommand extends Command {}

    /** Returns the origin of this command; {@link Origin#NONE} if it has no session. */
    default Origin origin() {
        return Origin.NONE;
    }

    /**
     * Applies this command and returns the reply. Notifications are added to the applier. Only the engine can create an
     * applier, so callers must use {@link LockMachine#apply} instead.
     */
    Event.Reply applyTo(CommandApplier applier);

    /**
     * Opens a session.
     *
     * @param session the id of the session: not 0, and never used before
     * @param kind how long the session lives
     * @param ttlNanos the time to live; 0 unless the kind is {@link SessionKind#TIMED}
     * @param secret the secret with which a client can attach to the session again
     * @param label a description of the client for display, such as a client id, or host and process
     * @param address the network address of the client; empty if it is on this machine. The memory is divided between
     *     addresses
     */
    record OpenSession(long session, SessionKind kind, long ttlNanos, OwnerKey secret, String label, String address)
            implements NodeCommand {
        /** Opens a session for a client on this machine. */
        public OpenSession(long session, SessionKind kind, long ttlNanos, OwnerKey secret, String label) {
            this(session, kind, ttlNanos, secret, label, "");
        }

        @Override
        public Event.Reply applyTo(CommandApplier applier) {
            return applier.openSession(this);
        }
    }

    /**
     * Attaches a client to its session again. From now on, only commands with the new connection epoch have an effect
     * (S4). This also renews the session, like {@link RenewSession}.
     *
     * @param session the id of the session
     * @param secret the secret of the session
     * @param attachment the new connection epoch, chosen by the client. It is greater than all earlier ones; the first
     *     is 1. A retry has the same number
     */
    record AttachSession(long session, OwnerKey secret, int attachment) implements NodeCommand {
        @Override
        public Event.Reply applyTo(CommandApplier applier) {
            return applier.attachSession(this);
        }
    }

    /**
     * Reports that the client of a {@link SessionKind#KEPT} session has disconnected for good. The waiters of the
     * session end. Its grants stay, and the session ends with the last of them.
     *
     * @param session the id of the session
     * @param leaseNanos the new lease of the grants that have none; 0 if they stay without a lease
     */
    record DetachSession(long session, long leaseNanos) implements NodeCommand {
        @Override
        public Event.Reply applyTo(CommandApplier applier) {
            return applier.detachSession(this);
        }
    }

    /** Renews a session and the leases of its grants. */
    record RenewSession(Origin origin) implements ClientCommand {
        @Override
        public Event.Reply applyTo(CommandApplier applier) {
            return applier.renewSession(this);
        }
    }

    /** Ends a session with its grants and its waiters. */
    record EndSession(Origin origin) implements ClientCommand {
        @Override
        public Event.Reply applyTo(CommandApplier applier) {
            return applier.endSession(this);
        }
    }

    /**
     * Requests permits of a name.
     *
     * @param permits the number of permits, at least 1
     * @param capacity the number of permits that the name has. All requests for a name in use must have the same
     *     capacity
     * @param leaseNanos the time to live of the grant; 0 if it lasts as long as its session
     * @param waiting whether the request may wait
     * @param renewing how the lease is renewed
     * @param actor the job or thread that the request is for; empty if unknown. A request with an actor that would wait
     *     forever fails with {@link Event.Deadlock}
     * @param minimumNanos the time for which the permits stay taken after the grant, even if it ends earlier; 0 for
     *     none
     */
    record Acquire(
            Origin origin,
            String name,
            OwnerKey key,
            int permits,
            int capacity,
            long leaseNanos,
            Waiting waiting,
            Renewing renewing,
            String actor,
            long minimumNanos)
            implements ClientCommand {
        /** Creates a request without an actor and without a minimum time. The session renews its lease. */
        public Acquire(
                Origin origin, String name, OwnerKey key, int permits, int capacity, long leaseNanos, Waiting waiting) {
            this(origin, name, key, permits, capacity, leaseNanos, waiting, Renewing.BY_SESSION, "", 0);
        }

        /** Creates a request without a minimum time. */
        public Acquire(
                Origin origin,
                String name,
                OwnerKey key,
                int permits,
                int capacity,
                long leaseNanos,
                Waiting waiting,
                Renewing renewing,
                String actor) {
            this(origin, name, key, permits, capacity, leaseNanos, waiting, renewing, actor, 0);
        }

        @Override
        public Event.Reply applyTo(CommandApplier applier) {
            return applier.acquire(this);
        }
    }

    /** Specifies how an acquire command behaves if it cannot be granted at once. */
    enum Waiting {
        /** The request waits in the queue. */
        QUEUE,
        /** The request ends with the reply {@link Event.NotGranted}. */
        NEVER
    }

    /** Specifies which commands renew the lease of a grant. */
    enum Renewing {
        /** Both {@link RenewSession} and {@link Renew} renew the lease. */
        BY_SESSION,
        /**
         * Only {@link Renew} renews the lease. The grant ends if its holder makes no progress, even if its session is
         * alive.
         */
        BY_KEY
    }

    /**
     * Withdraws a waiting request. If the lock was granted first, the grant stays and the reply is that
     * {@link Event.Granted}. The caller must then use or release the grant. If that grant was revoked in the meantime,
     * it ends and the reply is {@link Event.NotHeld}.
     */
    record Withdraw(Origin origin, OwnerKey key) implements ClientCommand {
        @Override
        public Event.Reply applyTo(CommandApplier applier) {
            return applier.withdraw(this);
        }
    }

    /**
     * Releases a grant. Any live session with the key may do this. If it is not the holder's session, the holder's
     * session gets a notification.
     *
     * @param key the key of the grant
     * @param unused whether no work was done under the grant, so that its minimum time does not count. This also ends a
     *     grant of which only the minimum time is still running
     */
    record Release(Origin origin, OwnerKey key, boolean unused) implements ClientCommand {
        /** Creates a release after which the permits stay taken until the minimum time has passed. */
        public Release(Origin origin, OwnerKey key) {
            this(origin, key, false);
        }

        @Override
        public Event.Reply applyTo(CommandApplier applier) {
            return applier.release(this);
        }
    }

    /**
     * Restarts the lease of a grant. Any live session with the key may do this. Only the holder's own session can
     * shorten the lease, or add a lease to a grant without one.
     *
     * @param key the key of the grant
     * @param leaseNanos the new length of the lease; 0 to keep the current length
     */
    record Renew(Origin origin, OwnerKey key, long leaseNanos) implements ClientCommand {
        @Override
        public Event.Reply applyTo(CommandApplier applier) {
            return applier.renew(this);
        }
    }

    /**
     * Parks a grant of the own session outside any session, under another key. It stays there until a client adopts it
     * or its time has passed. It keeps its token and its permits.
     *
     * @param key the key of the grant
     * @param ticket the key under which the grant is parked. Any client with this key may adopt or release the grant
     * @param parkNanos the time for which the grant stays parked, above 0
     */
    record HandOff(Origin origin, OwnerKey key, OwnerKey ticket, long parkNanos) implements ClientCommand {
        @Override
        public Event.Reply applyTo(CommandApplier applier) {
            return applier.handOff(this);
        }
    }

    /**
     * Takes over a parked grant, with a greater token. The reply is {@link Event.Granted}. A retry with the same key
     * gets the same grant. All later requests with this ticket get {@link Event.NotHeld}.
     *
     * @param ticket the key under which the grant is parked
     * @param key a new key for the adopted grant. The lease, its renewal and the actor are as in {@link Acquire}
     */
    record Adopt(Origin origin, OwnerKey ticket, OwnerKey key, long leaseNanos, Renewing renewing, String actor)
            implements ClientCommand {
        @Override
        public Event.Reply applyTo(CommandApplier applier) {
            return applier.adopt(this);
        }
    }

    /**
     * Revokes grants for an administrator. If the range ends at a known token, a retry does no harm: later grants have
     * greater tokens.
     *
     * @param name the name of the lock
     * @param key the key of the only grant to revoke; empty for all grants with a token in the range
     * @param oldestToken the smallest token of the range
     * @param newestToken the greatest token of the range
     * @param urgency when the permits become free
     */
    record Revoke(String name, Optional<OwnerKey> key, long oldestToken, long newestToken, Urgency urgency)
            implements AdminCommand {
        /** Creates a command that revokes grants with any token. */
        public Revoke(String name, Optional<OwnerKey> key, Urgency urgency) {
            this(name, key, 0, EngineLimits.MAX_NUMBER, urgency);
        }

        @Override
        public Event.Reply applyTo(CommandApplier applier) {
            return applier.revoke(this);
        }
    }

    /** Specifies when the permits of a revoked grant become free. */
    enum Urgency {
        /** When the holder confirms the revocation with a release, or when its validity has ended. */
        WHEN_SAFE,
        /** At once. Only the fencing token then protects against the previous holder. */
        NOW
    }

    /** The expected version of a write that accepts any version. */
    long ANY_VERSION = -1;

    /** The expected version of a write that requires that the record does not exist. */
    long ABSENT = 0;

    /**
     * Writes a record of the key-value store. The index of this command becomes the version of the record.
     *
     * @param key 1 to {@link EngineLimits#MAX_RECORD_KEY_LENGTH} characters
     * @param value the value of the record
     * @param ttlNanos the new time to live of the record; 0 for none
     * @param expected the version that the record must have, {@link #ABSENT} or {@link #ANY_VERSION}
     * @param guard the grant that must be held; empty for none
     */
    record PutRecord(
            Origin origin, String key, Bytes value, long ttlNanos, long expected, Optional<RecordWriteGuard> guard)
            implements ClientCommand {
        @Override
        public Event.Reply applyTo(CommandApplier applier) {
            return applier.putRecord(this);
        }
    }

    /**
     * Deletes a record of the key-value store.
     *
     * @param key the key of the record
     * @param expected the version that the record must have, or {@link #ANY_VERSION}
     * @param guard the grant that must be held; empty for none
     */
    record DeleteRecord(Origin origin, String key, long expected, Optional<RecordWriteGuard> guard)
            implements ClientCommand {
        @Override
        public Event.Reply applyTo(CommandApplier applier) {
            return applier.deleteRecord(this);
        }
    }

    /**
     * Limits the memory that clients can use. Existing data stays, even if it exceeds the new limits. Releases,
     * renewals and withdrawals always work.
     *
     * @param recordBytes the limit for all records, see {@link EngineLimits#MAX_RECORD_BYTES}
     * @param allBytes the limit for all data of clients: records, sessions, names, grants and waiters
     */
    record LimitMemory(long recordBytes, long allBytes) implements NodeCommand {
        @Override
        public Event.Reply applyTo(CommandApplier applier) {
            return applier.limitMemory(this);
        }
    }

    /**
     * Raises the newest token and the newest index to a number, unless they are greater. Later tokens and versions are
     * greater than it, including those of waiters that this step grants. Otherwise it is a {@link Tick}.
     *
     * @param floor the number. Above {@link EngineLimits#MAX_FLOOR}, nothing is raised
     */
    record RaiseCounters(long floor) implements NodeCommand {
        @Override
        public Event.Reply applyTo(CommandApplier applier) {
            return applier.tick();
        }
    }

    /** Has no effect of its own. Like every command, it first ends everything that has expired. */
    record Tick() implements NodeCommand {
        @Override
        public Event.Reply applyTo(CommandApplier applier) {
            return applier.tick();
        }
    }
}
