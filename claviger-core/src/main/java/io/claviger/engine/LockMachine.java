package io.claviger.engine;

import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Queue;
import java.util.function.Consumer;

/**
 * The engine: a pure step function over the state of all locks and sessions. Two engines that apply the same
 * commands with the same indices and times have the same state and return the same events. Their hash seeds make no
 * difference. The in-process backend and every server use this class.
 *
 * <p>A single primitive implements every kind of lock: a named semaphore with a first-in-first-out queue, in which each
 * request takes one or more permits. A mutex has capacity 1. A reader-writer lock has capacity
 * {@link EngineLimits#READ_WRITE_CAPACITY}: a reader takes one permit, and a writer takes all. A request never overtakes an
 * older one (L2), so writers do not starve. A name without holders and waiters is removed at once, so it costs nothing
 * (L8). This is safe because tokens are counted for the whole machine and not for each name (S3).
 *
 * <p><b>Cost.</b> Every command takes O(1) time, plus one heap operation if it starts a lease, plus O(1) for each claim
 * that it ends or grants. A held lock takes about 190 bytes with its name. A lease and a minimum time take 16 more
 * bytes each. In a large machine, only a command that ends or grants very many claims takes long.
 *
 * <p>Not thread-safe: the caller applies one command at a time. Example:
 *
 * <pre>{@code
 * LockMachine machine = new LockMachine(wallClockMicros, randomSeed);
 * List<Event> events = machine.apply(machine.lastIndex() + 1, elapsedNanos, command);
 * Event reply = events.get(0);
 * }</pre>
 */
public final class LockMachine {
    /**
     * The format version of clients' commands, of events and of snapshots. Every change in the results or the stored
     * data of {@link #apply} needs a new version, even a bug fix. Otherwise a log from an older version would change its
     * meaning. A new {@link Command.NodeCommand} appears only in logs, so it needs a new format of the data directory.
     */
    public static final int LEVEL = 1;

    private final MachineState state;
    private final ClientHoldingsView holdings;

    /**
     * Creates an empty machine.
     *
     * @param start the number from which indices and tokens count up. Use the larger of these two: the highest number
     *     of an earlier machine, and the wall clock in microseconds since 1970. Tokens then do not go back over a
     *     restart (S3)
     * @param hashSeed a secret number, so that clients cannot choose names that collide. It has no visible effect
     * @throws IllegalArgumentException if {@code start} is negative or not below 2^53
     */
    public LockMachine(long start, long hashSeed) {
        this(start, hashSeed, EngineLimits.MAX_RECORD_BYTES, Long.MAX_VALUE);
    }

    /**
     * Creates an empty machine with lower memory limits. All machines of a group must have the same limits.
     *
     * @param maxRecordBytes the limit for all records, at most {@link EngineLimits#MAX_RECORD_BYTES}
     * @param maxBytes the limit for all data of clients, see {@link Command.LimitMemory}
     * @throws IllegalArgumentException also if the limit for records is negative or too great
     */
    public LockMachine(long start, long hashSeed, long maxRecordBytes, long maxBytes) {
        this(new MachineState(start, hashSeed, maxRecordBytes, maxBytes));
    }

    private LockMachine(MachineState state) {
        this.state = state;
        this.holdings = new ClientHoldingsView(state);
    }

    /**
     * Applies one command.
     *
     * <p><b>Order.</b> First, every session, grant and record that has expired ends. Then the command is applied. The
     * first event is the reply to the command, an {@link Event.Reply}. The others are notifications, in the order in which
     * they happened. Everything that the command ends is removed before anything is granted.
     *
     * <p><b>Time.</b> {@code nowNanos} is engine time, never a wall clock. It is the sum of the monotonic time that
     * has elapsed on all successive leaders. If a value is smaller than an earlier one, no time has passed.
     *
     * @param index the number of the command, above {@link #lastIndex()} and below 2^53
     * @param nowNanos the engine time
     * @param command the command
     * @return at least one event; the list is unmodifiable
     * @throws IllegalArgumentException if the index is out of order; nothing was done
     * @throws IllegalStateException if the tokens below 2^53 are used up; nothing was done
     */
    public List<Event> apply(long index, long nowNanos, Command command) {
        Objects.requireNonNull(command, "command");
        state.advance(index, nowNanos);
        List<Event> events = new CommandApplier(state, index).run(command);
        state.observer.applied();
        if (state.changes != null) {
            state.changes.applied();
        }
        return events;
    }

    /** Sets the observer of this engine. It replaces an earlier one. */
    public void observe(EngineObserver observer) {
        state.observer = observer;
    }

    /**
     * Returns the log of changes. The first call starts it, and sets its limits.
     *
     * @param maxChanges the maximum number of record changes, and separately of lock changes
     * @param maxBytes the maximum memory of all changes
     */
    public ChangeLog keepChanges(int maxChanges, long maxBytes) {
        if (state.changes == null) {
            state.changes = new ChangeLog(state, maxChanges, maxBytes);
        }
        return state.changes;
    }

    /** Ends all cursors of the log of changes, before another thread takes over this engine. The changes stay. */
    public void closeCursors() {
        if (state.changes != null) {
            state.changes.closeCursors();
        }
    }

    /** Returns the index of the newest command; the start number if there was none. */
    public long lastIndex() {
        return state.lastIndex;
    }

    /** Returns the newest token; the start number if there was none. */
    public long lastToken() {
        return state.lastToken;
    }

    /** Returns the engine time of the newest command. */
    public long nowNanos() {
        return state.nowNanos;
    }

    /**
     * Returns an engine time before which nothing expires; {@link Long#MAX_VALUE} if nothing ever expires. The result
     * may differ between machines with the same state, so use it only to set a timer.
     */
    public long nextTickNanos() {
        return state.deadlines.nextNanos();
    }

    /**
     * Returns whether a session, grant or record has expired by the given time, so that the next command would end it.
     */
    public boolean isAnyDue(long nowNanos) {
        return state.deadlines.isAnyDue(nowNanos);
    }

    /** Returns the current memory limits. */
    public Command.LimitMemory limits() {
        return new Command.LimitMemory(state.maxRecordBytes, state.maxBytes);
    }

    /**
     * Returns whether the data that a command would store fits into the memory limit. This is stricter than
     * {@link #apply}: it also counts the tables of actors and of replies. A server rejects other commands with
     * {@link Rejection#NO_MEMORY}, and neither logs nor applies them. The result is true for a retry.
     */
    public boolean hasRoomFor(Command command) {
        return new MemoryAdmission(state).hasRoomFor(command);
    }

    /**
     * Returns whether there is memory to keep the reply to a command for retries. If not, a server delays the command
     * until its client has acknowledged more replies. The result is true for a retry, and for a command that
     * acknowledges all earlier ones.
     */
    public boolean hasRoomForReply(Command command) {
        return new MemoryAdmission(state).hasRoomForReply(command);
    }

    /** Returns what identifies a command for {@link #replyTo}. */
    public RetriedCommandId asRetry(Command command) {
        return RetriedCommandId.of(state, command);
    }

    /** Returns the reply to a command that is not applied; empty if no copy of it has taken effect. Changes nothing. */
    public Optional<Event.Reply> replyTo(RetriedCommandId retry) {
        return Optional.ofNullable(retry.reply(state));
    }

    /** Returns whether the memory for clients is used up, even for a new address. */
    public boolean isMemoryFull() {
        return new MemoryAdmission(state).isFull();
    }

    /** Returns whether some address has used up its share of the memory. Takes O(addresses) time. */
    public boolean isShareFull() {
        return new MemoryAdmission(state).isShareFull();
    }

    /** Returns whether the records have reached one of their limits. */
    public boolean areRecordsFull() {
        return new MemoryAdmission(state).areRecordsFull();
    }

    /** Returns a view of what clients hold in this engine. */
    public ClientHoldingsView holdings() {
        return holdings;
    }

    /** Returns whether a session is live. */
    public boolean hasSession(long session) {
        return state.sessions.find(session) != null;
    }

    /**
     * Sets the engine time for the queries below, until the next command. Nothing else changes: an element that has
     * expired by then is still included, with no time left.
     */
    public void setQueryTime(long nowNanos) {
        state.queryNanos = Math.max(state.nowNanos, nowNanos);
    }

    /** Returns the number of names in use. */
    public int lockCount() {
        return state.locks.size();
    }

    /** Returns the number of live sessions. */
    public int sessionCount() {
        return state.sessions.size();
    }

    /** Returns the number of grants and waiters. */
    public int claimCount() {
        return state.claims.size();
    }

    /** Returns the number of waiters. */
    public int waiterCount() {
        return state.waiters;
    }

    /** Returns the number of grants and waiters of a session; 0 if the session does not exist. */
    public int claimCount(long session) {
        SessionState live = state.sessions.find(session);
        return live == null ? 0 : live.claimCount;
    }

    /** Returns whether a key holds permits in a session and its grant is not revoked. */
    public boolean isHeld(long session, OwnerKey key) {
        Claim claim = state.claims.find(key);
        return claim != null && claim.holds() && !claim.isRevoked() && claim.session.id == session;
    }

    /** Returns the grant or the waiter of a key; empty if there is none. */
    public Optional<ClaimLookupResult> claim(OwnerKey key) {
        return Optional.ofNullable(state.claims.find(key)).map(new EngineStateQueries(state)::lookupResult);
    }

    /** Returns whether a session is live, and was opened with this secret. */
    public boolean hasSession(long session, OwnerKey secret) {
        SessionState live = state.sessions.find(session);
        return live != null && live.secret.equals(secret);
    }

    /** Returns the name of which a key holds permits; empty if it holds none. */
    public Optional<String> nameHeldBy(OwnerKey key) {
        Claim claim = state.claims.find(key);
        return claim != null && claim.holds() ? Optional.of(claim.lock.name) : Optional.empty();
    }

    /** Returns the session of a key's grant if the grant outlives its connection; empty otherwise. */
    public OptionalLong keptSessionOf(OwnerKey key) {
        Claim claim = state.claims.find(key);
        return claim != null && claim.holds() && claim.session.kind == SessionKind.KEPT
                ? OptionalLong.of(claim.session.id)
                : OptionalLong.empty();
    }

    /** Returns whether a key holds permits with a lease. */
    public boolean isLeased(OwnerKey key) {
        Claim claim = state.claims.find(key);
        return claim != null && claim.holds() && claim.leaseNanos != 0;
    }

    /** Returns whether a name has holders. Only then can it have waiters. */
    public boolean isInUse(String name) {
        return state.locks.find(name) != null;
    }

    /**
     * Searches for a deadlock among the waiters of a name. Requests without an actor count as requests of their
     * session. This may be wrong: another thread of the same session may hold the lock that seems to be waited for.
     *
     * @return the waits that seem to form a cycle, as in {@link Event.Deadlock}, with the labels of sessions; empty if
     *     there is no cycle
     */
    public List<Event.Wait> suspectedCycle(String name) {
        return new EngineStateQueries(state).suspectedCycle(name);
    }

    /**
     * Returns the state of a name: its holders, its waiters and their times.
     *
     * @param maxWaiters the maximum number of waiters in the result, the oldest first
     * @return the state; empty if the name is not in use
     */
    public Optional<LockView> lock(String name, int maxWaiters) {
        return lock(name, Integer.MAX_VALUE, maxWaiters);
    }

    /** Returns the state of a name like the other method, with a limit for the number of holders, the oldest first. */
    public Optional<LockView> lock(String name, int maxHolders, int maxWaiters) {
        return Optional.ofNullable(new EngineStateQueries(state).lock(name, maxHolders, maxWaiters));
    }

    /**
     * Returns the main facts about the names in use, in no order. Takes O(names) time and memory, and O(waiters) time.
     *
     * @param contended whether to return only names with waiters
     */
    public List<LockSummary> summaries(boolean contended) {
        IncrementalLockCopy copy = startCopy(contended);
        boolean complete = false;
        while (!complete) {
            complete = copy.advance();
        }
        return copy.stream().toList();
    }

    /**
     * Starts a copy of the same facts that is made in short steps. The start only copies a reference to each name.
     *
     * @param contended whether to copy only names with waiters
     */
    public IncrementalLockCopy startCopy(boolean contended) {
        return new IncrementalLockCopy(state, contended);
    }

    /** Returns what a session holds and waits for, the oldest request first, up to a limit. */
    public List<SessionClaim> claims(long session, int limit) {
        return new EngineStateQueries(state).claims(session, limit);
    }

    /**
     * Returns the grants of a name, the oldest token first. Takes O(limit) time and memory.
     *
     * @param limit the maximum number of grants
     */
    public List<LockView.ClaimView> holders(String name, int limit) {
        return new EngineStateQueries(state).holders(name, limit);
    }

    /**
     * Starts the search for a page of the names in use, in the order of their UTF-16 code units. The first page of a listing can
     * take O(names) time, and all its pages together take O(names log names).
     *
     * @param prefix the start of the names; empty for all names
     * @param after the last name of the previous page; empty for the first page
     * @param limit the maximum number of names
     * @param maxHolders the maximum number of holders for each name
     * @param maxWaiters the maximum number of waiters for each name
     */
    public PageSearch<LockView> searchLocks(
            String prefix, String after, KeyFilter<String> names, int limit, int maxHolders, int maxWaiters) {
        return new EngineStateQueries(state).locks(prefix, after, names, limit, maxHolders, maxWaiters);
    }

    /** Returns a page like {@link #searchLocks} at once, with all holders. */
    public List<LockView> locks(String prefix, String after, int limit, int maxWaiters) {
        return searchLocks(prefix, after, KeyFilter.all(), limit, Integer.MAX_VALUE, maxWaiters)
                .finish();
    }

    /** Returns the live sessions, in the order of their ids. */
    public List<SessionView> sessions() {
        return new EngineStateQueries(state).sessions();
    }

    /**
     * Starts the search for a page of the live sessions, in the order of their ids as unsigned numbers. It costs as much as a page of
     * names.
     *
     * @param after the last id of the previous page; 0 for the first page
     */
    public PageSearch<SessionView> searchSessions(long after, int limit) {
        return new EngineStateQueries(state).sessions(after, limit);
    }

    /** Starts a copy of the live sessions that is made in short steps. */
    public IncrementalSessionCopy startSessionCopy() {
        return new IncrementalSessionCopy(state);
    }

    /** Returns the session with the most grants and waiters; empty if there is no session. Takes O(sessions) time. */
    public Optional<SessionView> sessionWithMostClaims() {
        return new EngineStateQueries(state).sessionWithMostClaims();
    }

    /** Returns the position of a waiter in its queue, 1 for the next to be granted; empty if the key does not wait. */
    public OptionalInt position(OwnerKey key) {
        return new EngineStateQueries(state).position(key);
    }

    /** Returns the number of records. */
    public int recordCount() {
        return state.records.size();
    }

    /** Returns a record of the key-value store; empty if it does not exist. */
    public Optional<RecordView> record(String key) {
        return Optional.ofNullable(new EngineStateQueries(state).record(key));
    }

    /**
     * Returns a page of the records, in the order of the code points of their keys. The page ends before the record
     * with which its size would exceed {@code maxBytes}, but it contains at least one record. Takes O(limit) time and
     * memory.
     *
     * @param prefix the start of the keys; empty for all records
     * @param after the last key of the previous page; empty for the first page
     * @param limit the maximum number of records
     * @param maxBytes the maximum size of the records, as in {@link EngineLimits#MAX_RECORD_BYTES}
     */
    public List<RecordView> records(String prefix, String after, int limit, long maxBytes) {
        return searchRecords(prefix, after, KeyFilter.all(), limit)
                .finish(RecordView::bytes, maxBytes)
                .elements();
    }

    /** Starts the search for a page like that of {@link #records}, of the keys that a filter accepts. */
    public PageSearch<RecordView> searchRecords(String prefix, String after, KeyFilter<String> keys, int limit) {
        return new EngineStateQueries(state).records(prefix, after, keys, limit);
    }

    /**
     * Returns the whole state as bytes, with a format version and a checksum. The bytes do not depend on the hash seed.
     */
    public byte[] snapshot() {
        ByteWriter out = new ByteWriter();
        writeSnapshot(out::writeRaw);
        return out.toByteArray();
    }

    /**
     * Writes the bytes of {@link #snapshot()} in parts, for a state that fits into memory only once. Each buffer is
     * valid during the call only.
     */
    public void writeSnapshot(Consumer<ByteBuffer> target) {
        SnapshotWriter.write(state, target);
    }

    /**
     * Checks the checksum of a snapshot, without the memory for an engine.
     *
     * @throws CorruptDataException if the bytes were cut or changed
     */
    public static void checkSnapshot(ByteBuffer snapshot) {
        SnapshotReader.checkChecksum(snapshot);
    }

    /**
     * Creates an engine that continues from a snapshot.
     *
     * @throws CorruptDataException if the bytes were cut or changed, or have another format or a newer version
     */
    public static LockMachine restore(byte[] snapshot, long hashSeed) {
        return restore(ByteBuffer.wrap(snapshot), hashSeed);
    }

    /** Creates an engine that continues from the snapshot between the position and the limit of a buffer. */
    public static LockMachine restore(ByteBuffer snapshot, long hashSeed) {
        return restore(snapshot, hashSeed, () -> {});
    }

    /**
     * Creates an engine like the other method.
     *
     * @param progress runs before each session, claim and record. It may throw to abandon the engine
     */
    public static LockMachine restore(ByteBuffer snapshot, long hashSeed, Runnable progress) {
        return restore(new ArrayDeque<>(List.of(snapshot.duplicate())), hashSeed, progress);
    }

    /**
     * Creates an engine like the other method, from the consecutive parts of a snapshot. Removes each part from the queue when
     * it is read, so that the memory never holds the whole snapshot beside the whole engine.
     */
    public static LockMachine restore(Queue<ByteBuffer> parts, long hashSeed, Runnable progress) {
        return new LockMachine(SnapshotReader.read(parts, hashSeed, progress));
    }

    /**
     * Creates an engine with the records of another one, but without its sessions and grants.
     *
     * @param start the number from which indices and tokens count up, unless the other machine has reached a greater
     *     one
     */
    public static LockMachine withRecordsOf(LockMachine other, long start, long hashSeed) {
        long first = Math.max(start, Math.max(other.lastIndex(), other.lastToken()));
        MachineState state = new MachineState(first, hashSeed, other.state.maxRecordBytes, other.state.maxBytes);
        state.nowNanos = other.nowNanos();
        state.queryNanos = state.nowNanos;
        other.state
                .records
                .all()
                .forEach(record ->
                        state.put(new RecordState(record.key, record.value, record.version, record.endNanos)));
        return new LockMachine(state);
    }

    /**
     * Returns the longest time for which a client can hold a lock without contact: the longest lease or time to live.
     */
    public long maxLeaseNanos() {
        long[] max = {0};
        state.sessions.forEach(session -> max[0] = Math.max(max[0], session.ttlNanos));
        state.claims.forEach(claim -> max[0] = Math.max(max[0], claim.leaseNanos));
        return max[0];
    }

    /**
     * Checks the invariants of the whole state, which takes time in proportion to its size.
     *
     * @throws IllegalStateException if an invariant is broken. The message names the invariant and the location
     */
    public void checkInvariants() {
        new InvariantChecker(state).check();
    }
}
