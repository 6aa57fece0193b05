package io.claviger.engine;

import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** The state of the engine, with the basic changes to claims and records. */
final class MachineState {
    private static final int CLAIM_BYTES = 160;
    private static final int LOCK_BYTES = 120;

    /**
     * The tokens of the grants that a server keeps ready for a waiter; see {@link AuxiliarySessionMarker}. No result and no
     * snapshot depends on them.
     */
    private final Set<Long> reservations = new TreeSet<>();

    /** If a command ends more than some claims and an eighth of all, reading the whole tables is faster than searching them. */
    private static final int FEW_CLAIMS = 16;

    private static final int SWEEP_DIVISOR = 8;

    final KeyedHash hash;
    final EngineHashTables.LocksByNameTable locks;
    final EngineHashTables.ClaimsByKeyTable claims;
    final EngineHashTables.SessionsByIdTable sessions;
    final SortedIndexes.SortedLockIndex sortedLocks;
    final SortedIndexes.SortedSessionIndex sortedSessions;
    final DeadlineHeap deadlines = new DeadlineHeap();
    final ActorClaimIndex actors = new ActorClaimIndex();
    final RecordStore records = new RecordStore();
    private final Map<String, AddressMemoryShare> shares = new TreeMap<>();

    /**
     * The session of all grants that were handed off and not adopted yet. Clients cannot find it, attach to it or renew
     * it. Because it is a session, expiry, listings and snapshots need no special case for parked grants.
     */
    final SessionState parking = withoutClient("parking");

    /**
     * The session of all grants that have ended while their minimum time is still running. Clients cannot find, adopt
     * or renew these grants.
     */
    final SessionState kept = withoutClient("kept");

    /** Not a part of the state. */
    EngineObserver observer = EngineObserver.NONE;

    /** Not a part of the state; null while no changes are kept. */
    @Nullable
    ChangeLog changes;

    int waiters;
    long lastIndex;
    long lastToken;
    long nowNanos;

    /** The engine time for queries. It does not influence commands, and snapshots do not contain it. */
    long queryNanos;

    /** The approximate memory of sessions, names, grants and waiters. Records are counted separately. */
    long bytes;

    /** The memory of the kept replies, for {@link MemoryAdmission}. No result of a command depends on it. */
    long replyBytes;

    /** The limit for {@link #bytes} and all records together. */
    long maxBytes;

    /** The limit for all records, counted as in {@link EngineLimits#MAX_RECORD_BYTES}. */
    long maxRecordBytes;

    MachineState(long start, long hashSeed, long maxRecordBytes, long maxBytes) {
        if (start < 0 || start >= EngineLimits.MAX_NUMBER) {
            throw new IllegalArgumentException("start must be at least 0 and below 2^53, but is " + start);
        }
        if (maxRecordBytes < 0 || maxRecordBytes > EngineLimits.MAX_RECORD_BYTES) {
            throw new IllegalArgumentException(
                    "records take 0 to " + EngineLimits.MAX_RECORD_BYTES + " bytes, but not " + maxRecordBytes);
        }
        this.maxRecordBytes = maxRecordBytes;
        this.maxBytes = maxBytes;
        this.hash = new KeyedHash(hashSeed);
        this.locks = new EngineHashTables.LocksByNameTable(hash);
        this.claims = new EngineHashTables.ClaimsByKeyTable(hash);
        this.sessions = new EngineHashTables.SessionsByIdTable(hash);
        this.sortedLocks = new SortedIndexes.SortedLockIndex(locks, hash);
        this.sortedSessions = new SortedIndexes.SortedSessionIndex(sessions, hash);
        this.lastIndex = start;
        this.lastToken = start;
    }

    private static SessionState withoutClient(String address) {
        return new SessionState(
                0, SessionKind.CONNECTION, 0, new OwnerKey(0, 0), "", new AddressMemoryShare(address), 0);
    }

    /**
     * Sets the index and the time of the next command. Time never goes back: with a smaller value, no time has passed.
     */
    void advance(long index, long givenNanos) {
        if (index <= lastIndex || index >= EngineLimits.MAX_NUMBER) {
            throw new IllegalArgumentException("index must be above " + lastIndex + " and below 2^53, but is " + index);
        }
        // A step grants at most every existing claim and one more. If the tokens could run out, stop before the step
        // and not within it.
        if (lastToken + claims.size() + 1 >= EngineLimits.MAX_NUMBER) {
            throw new IllegalStateException("tokens have reached 2^53");
        }
        lastIndex = index;
        nowNanos = Math.max(nowNanos, givenNanos);
        queryNanos = nowNanos;
    }

    void raiseCounters(long floor) {
        if (floor <= EngineLimits.MAX_FLOOR) {
            if (changes != null && floor > lastIndex) {
                changes.jumped(lastIndex, floor);
            }
            lastIndex = Math.max(lastIndex, floor);
            lastToken = Math.max(lastToken, floor);
        }
    }

    /** Returns whether the memory limit allows new data of this size. */
    boolean hasRoomFor(long more) {
        return bytes + records.bytes() + more <= maxBytes;
    }

    /**
     * Returns whether an address may use this much more memory. An address never gets more than remains free
     * afterwards, so the other addresses can always use as much.
     */
    boolean hasRoomFor(AddressMemoryShare share, long more) {
        return hasRoomFor(share.bytes + 2 * more);
    }

    /** Returns the share of an address, which is new if the address has no session. */
    AddressMemoryShare shareOf(String address) {
        AddressMemoryShare known = shares.get(address);
        return known == null ? new AddressMemoryShare(address) : known;
    }

    Collection<AddressMemoryShare> shares() {
        return shares.values();
    }

    /** Returns the memory of a name in use. */
    static long lockBytes(String name) {
        return LOCK_BYTES + EngineLimits.textBytes(name.length());
    }

    /** Returns the memory of a claim, without its name. */
    long bytesOf(Claim claim) {
        int label = claim instanceof MinimumHoldClaim minimumHold ? minimumHold.label.length() : 0;
        return CLAIM_BYTES + EngineLimits.textBytes(actors.of(claim).length() + label);
    }

    /** Returns the memory of a claim as {@link AddressMemoryShare} counts it. */
    long bytesWithName(Claim claim) {
        return bytesOf(claim) + lockBytes(claim.lock.name);
    }

    /** Returns the memory that the claim of a request will use, with its name. */
    static long bytesOf(Command.Acquire request, String label) {
        return CLAIM_BYTES
                + EngineLimits.textBytes(request.actor().length() + label.length())
                + lockBytes(request.name());
    }

    void add(SessionState session) {
        sessions.add(session);
        sortedSessions.added(session);
        deadlines.arm(session);
        if (session.share.sessions++ == 0) {
            shares.put(session.share.address, session.share);
        }
        session.share.writes += session.isWriteSession() ? 1 : 0;
        count(session, session.bytes());
        countReplies(session, MemoryAdmission.replyBytes(session));
    }

    void remove(SessionState session) {
        deadlines.disarm(session);
        require(sessions.remove(session));
        sortedSessions.removed(session);
        session.share.writes -= session.isWriteSession() ? 1 : 0;
        count(session, -session.bytes());
        countReplies(session, 0);
        if (--session.share.sessions == 0) {
            shares.remove(session.share.address);
        }
    }

    /** Counts memory that a session uses more, or less if it is negative. */
    void count(SessionState session, long more) {
        bytes += more;
        session.share.bytes += more;
    }

    /** Sets the memory of the kept replies of a session. */
    void countReplies(SessionState session, long now) {
        replyBytes += now - session.replyBytes;
        session.share.replyBytes += now - session.replyBytes;
        session.replyBytes = now;
    }

    /** Counts the memory of a claim that begins (1) or ends (-1). */
    private void count(Claim claim, int times) {
        bytes += times * bytesOf(claim);
        claim.session.share.bytes += times * bytesWithName(claim);
        claim.session.share.claims += times;
        claim.session.share.actors += claim.hasActor() ? times : 0;
    }

    LockState addLock(String name, int capacity) {
        LockState lock = LockState.of(name, capacity);
        locks.add(lock);
        sortedLocks.added(lock);
        bytes += lockBytes(name);
        return lock;
    }

    /** Adds a claim that neither holds nor waits yet. If the actor is empty, the claim has none. */
    void register(Claim claim, String actor) {
        claims.add(claim);
        claim.session.add(claim);
        if (!actor.isEmpty()) {
            claim.markActor();
            actors.add(claim, actor);
        }
        count(claim, 1);
    }

    void enqueue(Claim claim, long index) {
        claim.number = -index;
        claim.begin(nowNanos);
        claim.lock.addWaiter(claim);
        waiters++;
    }

    void dequeue(Claim claim) {
        claim.lock.removeWaiter(claim);
        waiters--;
    }

    /** Grants a claim its permits, with the next token and a lease that starts now. */
    void grant(Claim claim) {
        observer.granted(claim.waits() ? Math.max(1, nowNanos - claim.renewedNanos) : 0);
        grantUnobserved(claim);
        if (claim.session.isAuxiliary()) {
            reservations.add(claim.number);
        }
    }

    /** Moves the permits of a parked grant to a claim, which gets the next token. */
    void adopt(Claim parked, Claim claim, String actor) {
        boolean isCounted = reservations.contains(parked.number);
        leaves(parked, EndedGrant.Cause.HANDED_OFF);
        // Do not use free(Claim) here: the permits go directly to the new holder, and no waiter may get them.
        end(parked);
        register(claim, actor);
        if (isCounted) {
            grantUnobserved(claim);
        } else {
            grant(claim);
        }
    }

    private void grantUnobserved(Claim claim) {
        if (!claim.lock.fits(claim.permits)) {
            throw new IllegalStateException("more permits than the capacity of " + claim.lock.name);
        }
        claim.number = ++lastToken;
        claim.begin(nowNanos);
        if (claim instanceof MinimumHoldClaim minimumHold && minimumHold.takenUntilNanos == 0) {
            minimumHold.takenUntilNanos = nowNanos + minimumHold.minimumNanos;
        }
        claim.lock.addHolder(claim);
        if (changes != null) {
            changes.granted(claim);
        }
        if (claim.leaseNanos != 0) {
            deadlines.arm(claim);
        }
    }

    /** Moves a grant out of its session and gives it another key. The waiters are not affected. */
    void park(Claim claim, OwnerKey ticket, long parkNanos) {
        if (changes != null) {
            changes.leavesSession(claim);
        }
        Claim parked = successor(claim, parking, ticket, parkNanos);
        parked.number = claim.number;
        parked.renewByKeyOnly();
        parked.begin(nowNanos);
        register(parked, "");
        claim.lock.replaceHolder(claim, parked);
        deadlines.disarm(claim);
        deadlines.arm(parked);
        forget(claim);
        require(claims.remove(claim));
    }

    /** Creates a claim that will take over a grant, with the rest of its minimum time. */
    Claim successor(Claim claim, SessionState session, OwnerKey key, long leaseNanos) {
        if (claim instanceof MinimumHoldClaim minimumHold) {
            String label = session == parking ? minimumHold.label : session.label;
            MinimumHoldClaim next = new MinimumHoldClaim(
                    claim.lock, session, key, claim.permits, leaseNanos, minimumHold.minimumNanos, label);
            next.takenUntilNanos = minimumHold.takenUntilNanos;
            return next;
        }
        return new Claim(claim.lock, session, key, claim.permits, leaseNanos);
    }

    /** Takes a grant away from its holder, but keeps the permits taken until the minimum time has passed. */
    void keep(Claim claim) {
        if (changes != null) {
            changes.reveal(claim);
            changes.leavesSession(claim);
        }
        count(claim, -1);
        if (claim.hasActor()) {
            actors.remove(claim);
            claim.unmarkActor();
        }
        claim.session.remove(claim);
        claim.session = kept;
        kept.add(claim);
        count(claim, 1);
        claim.renewByKeyOnly();
        claim.renewedNanos = nowNanos;
        claim.leaseNanos = claim.takenUntilNanos() - nowNanos;
        deadlines.disarm(claim);
        deadlines.arm(claim);
    }

    /** Notifies watches that a claim is about to leave its lock. */
    void leaves(Claim claim, EndedGrant.Cause cause) {
        if (!reservations.isEmpty() && claim.holds()) {
            reservations.remove(claim.number);
        }
        if (changes != null) {
            changes.leaves(claim, cause);
        }
    }

    /** Removes a claim from all data structures. Its name must stay in use, with no waiter that fits. */
    void end(Claim claim) {
        free(claim);
        require(claims.remove(claim));
    }

    /** Ends a claim, but leaves its key and its name to {@link #discard}. Before that, the caller grants the free permits. */
    void free(Claim claim) {
        if (claim.holds()) {
            claim.lock.removeHolder(claim);
            deadlines.disarm(claim);
        } else {
            dequeue(claim);
        }
        forget(claim);
    }

    private void forget(Claim claim) {
        claim.number = 0;
        count(claim, -1);
        if (claim.hasActor()) {
            actors.remove(claim);
        }
        claim.session.remove(claim);
    }

    /** Removes the keys of freed claims, and those of their names that have no holders and no waiters (L8). */
    void discard(List<Claim> freed) {
        if (freed.size() > FEW_CLAIMS + claims.size() / SWEEP_DIVISOR) {
            claims.removeIf(claim -> claim.number == 0);
            locks.forEach(lock -> {
                if (lock.isIdle()) {
                    forget(lock);
                }
            });
            locks.removeIf(LockState::isIdle);
            return;
        }
        for (Claim claim : freed) {
            require(claims.remove(claim));
            if (claim.lock.isIdle() && locks.remove(claim.lock)) {
                forget(claim.lock);
            }
        }
    }

    private void forget(LockState lock) {
        sortedLocks.removed(lock);
        bytes -= lockBytes(lock.name);
    }

    private static void require(boolean removed) {
        if (!removed) {
            throw new IllegalStateException("the element is not in its table");
        }
    }

    /** Stores a record, and replaces any record with the same key. */
    void put(RecordState record) {
        RecordState replaced = records.put(record);
        if (replaced != null) {
            deadlines.disarm(replaced);
        }
        deadlines.arm(record);
        if (changes != null) {
            changes.put(record);
        }
    }

    void remove(RecordState record) {
        deadlines.disarm(record);
        records.remove(record);
        if (changes != null) {
            changes.removed(record);
        }
    }
}
