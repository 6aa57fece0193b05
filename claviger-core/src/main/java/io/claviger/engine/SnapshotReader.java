package io.claviger.engine;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Queue;
import java.util.zip.CRC32C;

/**
 * Reads the snapshots of {@link SnapshotWriter}. The checksum detects accidental changes, but does not prove that the
 * content is valid. Every value is therefore checked against its limits, and the invariants of the whole state are
 * checked at the end.
 */
final class SnapshotReader {
    private final ByteReader in;
    private final MachineState state;
    private final Runnable progress;
    private final SnapshotNameDictionary names = new SnapshotNameDictionary();
    private final List<Claim> claims = new ArrayList<>();

    private SnapshotReader(ByteReader in, MachineState state, Runnable progress) {
        this.progress = progress;
        this.in = in;
        this.state = state;
    }

    /** Reads the consecutive parts of a snapshot, and removes them from the queue on the way. */
    static MachineState read(Queue<ByteBuffer> parts, long hashSeed, Runnable progress) {
        boolean isIntact = isIntact(parts);
        ByteReader in = new ByteReader(parts);
        if (in.readNumber() != SnapshotWriter.MAGIC) {
            throw new CorruptDataException("not a snapshot of the engine");
        }
        long level = in.readNumber();
        if (level != LockMachine.LEVEL) {
            throw new CorruptDataException(
                    "snapshot of format version " + level + ", but this version of Claviger knows only "
                            + LockMachine.LEVEL + ". Use the version that wrote it, or a newer one.");
        }
        requireIntact(isIntact);
        long lastIndex = in.readNumber();
        check(isNumber(lastIndex), "last index", lastIndex);
        long lastToken = in.readNumber();
        check(isNumber(lastToken), "last token", lastToken);
        long nowNanos = readTime(in);
        long maxRecordBytes = in.readNumber();
        check(
                maxRecordBytes >= 0 && maxRecordBytes <= EngineLimits.MAX_RECORD_BYTES,
                "room for records",
                maxRecordBytes);
        long maxBytes = in.readNumber();
        check(maxBytes >= 0, "memory for everything", maxBytes);
        MachineState state = new MachineState(lastIndex, hashSeed, maxRecordBytes, maxBytes);
        state.lastToken = lastToken;
        state.nowNanos = nowNanos;
        state.queryNanos = nowNanos;
        new SnapshotReader(in, state, progress).read();
        try {
            new InvariantChecker(state).checkContent();
        } catch (IllegalStateException broken) {
            throw new CorruptDataException("snapshot of a state that cannot be: " + broken.getMessage());
        }
        return state;
    }

    static void checkChecksum(ByteBuffer bytes) {
        requireIntact(isIntact(List.of(bytes)));
    }

    private static boolean isIntact(Collection<ByteBuffer> parts) {
        long contentLeft = parts.stream().mapToLong(ByteBuffer::remaining).sum() - SnapshotWriter.CHECKSUM_BYTES;
        if (contentLeft < 0) {
            return false;
        }
        CRC32C checksum = new CRC32C();
        ByteBuffer expected = ByteBuffer.allocate(SnapshotWriter.CHECKSUM_BYTES);
        for (ByteBuffer part : parts) {
            int length = (int) Math.min(contentLeft, part.remaining());
            checksum.update(part.slice(part.position(), length));
            expected.put(part.slice(part.position() + length, part.remaining() - length));
            contentLeft -= length;
        }
        return expected.getInt(0) == (int) checksum.getValue();
    }

    private static void requireIntact(boolean isIntact) {
        if (!isIntact) {
            throw new CorruptDataException("the snapshot's checksum does not match: it was cut or changed");
        }
    }

    private void read() {
        int sessions = in.readCount();
        for (int i = 0; i < sessions; i++) {
            progress.run();
            readSession();
        }
        readClaims(state.parking);
        readClaims(state.kept);
        linkIntoLocks();
        readRecords();
        if (in.remaining() != SnapshotWriter.CHECKSUM_BYTES) {
            throw new CorruptDataException("bytes behind the last record");
        }
    }

    private void readSession() {
        long id = in.readNumber();
        check(id != 0 && state.sessions.find(id) == null, "session id", id);
        SessionKind kind = in.readEnum(SessionKind.values());
        long ttl = in.readNumber();
        check(EngineLimits.isTimeToLive(kind, ttl), "time to live", ttl);
        OwnerKey secret = in.readKey();
        String label = in.readText();
        check(EngineLimits.isWellFormed(label, EngineLimits.MAX_LABEL_LENGTH), "length of a label", label.length());
        String address = in.readText();
        check(
                EngineLimits.isWellFormed(address, EngineLimits.MAX_LABEL_LENGTH),
                "length of an address",
                address.length());
        SessionState session = new SessionState(id, kind, ttl, secret, label, state.shareOf(address), readTime(in));
        session.attachment = in.readInt();
        check(session.attachment >= 1, "attachment", session.attachment);
        session.renewedNanos = readTime(in);
        session.detached = in.readFlag();
        check(!session.detached || kind == SessionKind.KEPT, "kind of a session without a client", id);
        if (in.readFlag()) {
            readReplies(session);
        }
        state.add(session);
        readClaims(session);
    }

    private Event.Reply readReply(long session) {
        if (EventCodec.read(in.readByte(), session, names, in) instanceof Event.Reply reply) {
            return reply;
        }
        throw new CorruptDataException("a kept reply that is none");
    }

    private void readClaims(SessionState session) {
        int count = in.readCount();
        for (int i = 0; i < count; i++) {
            progress.run();
            readClaim(session);
        }
    }

    private void readReplies(SessionState session) {
        RetryReplyWindow window = session.window();
        long floor = in.readNumber();
        check(isNumber(floor), "acknowledged sequence number", floor);
        window.acknowledge(floor);
        int count = in.readCount();
        for (int i = 0; i < count; i++) {
            long sequence = in.readNumber();
            long above = sequence - floor;
            check(above >= 1 && above <= EngineLimits.MAX_UNACKNOWLEDGED, "number of a kept reply", sequence);
            check(isNumber(sequence) && window.get(sequence) == null, "number of a kept reply", sequence);
            window.put(sequence, readReply(session.id));
        }
    }

    private void readClaim(SessionState session) {
        String name = names.read(in);
        check(
                !name.isEmpty() && EngineLimits.isWellFormed(name, EngineLimits.MAX_NAME_LENGTH),
                "length of a name",
                name.length());
        int capacity = in.readInt();
        check(capacity >= 1, "capacity", capacity);
        LockState lock = state.locks.find(name);
        if (lock == null) {
            lock = state.addLock(name, capacity);
        }
        check(lock.capacity() == capacity, "capacity beside another of the same name", capacity);
        OwnerKey key = in.readKey();
        check(state.claims.find(key) == null, "key used twice in session", session.id);
        int permits = in.readInt();
        check(permits >= 1 && permits <= capacity, "permits", permits);
        long number = in.readNumber();
        check(number != 0 && isNumber(Math.abs(number)), "number of a claim", number);
        long lease = in.readNumber();
        check(EngineLimits.isLease(lease), "lease", lease);
        long renewed = in.readNumber();
        int since = in.readInt();
        check(since >= 0 && since <= Claim.MAX_SECONDS, "seconds since a claim began", since);
        boolean revoked = in.readFlag();
        check(!revoked || (number > 0 && lease <= 1), "revocation of claim", number);
        long latest = revoked ? 2 * EngineLimits.MAX_LEASE_NANOS : EngineLimits.MAX_LEASE_NANOS;
        check(renewed >= -1 && renewed <= latest, "time of a renewal", renewed);
        boolean byKey = in.readFlag();
        String actor = in.readText();
        check(EngineLimits.isWellFormed(actor, EngineLimits.MAX_ACTOR_LENGTH), "length of an actor", actor.length());
        Claim claim = in.readFlag()
                ? readMinimumHoldClaim(lock, session, key, permits, lease)
                : new Claim(lock, session, key, permits, lease);
        if (byKey) {
            claim.renewByKeyOnly();
        }
        claim.restore(number, renewed, since, revoked);
        state.register(claim, actor);
        claims.add(claim);
    }

    private Claim readMinimumHoldClaim(LockState lock, SessionState session, OwnerKey key, int permits, long lease) {
        long minimum = in.readNumber();
        check(minimum > 0 && EngineLimits.isLease(minimum), "minimum time", minimum);
        long until = in.readNumber();
        check(until >= 0 && until <= 2 * EngineLimits.MAX_LEASE_NANOS, "end of a minimum time", until);
        String label = in.readText();
        check(EngineLimits.isWellFormed(label, EngineLimits.MAX_LABEL_LENGTH), "length of a label", label.length());
        MinimumHoldClaim claim = new MinimumHoldClaim(lock, session, key, permits, lease, minimum, label);
        claim.takenUntilNanos = until;
        return claim;
    }

    /**
     * Adds the claims to their locks: holders in the order of their tokens, and waiters in the order of their arrival.
     */
    private void linkIntoLocks() {
        claims.sort(Comparator.comparingLong(claim -> Math.abs(claim.number)));
        long lastToken = 0;
        for (Claim claim : claims) {
            if (claim.holds()) {
                check(claim.number > lastToken, "token given twice", claim.number);
                lastToken = claim.number;
                check(claim.lock.fits(claim.permits), "permits beyond the capacity", claim.permits);
                claim.lock.addHolder(claim);
                state.deadlines.arm(claim);
            } else {
                claim.lock.addWaiter(claim);
                state.waiters++;
            }
        }
    }

    private void readRecords() {
        int count = in.readCount();
        check(count <= EngineLimits.MAX_RECORDS, "records", count);
        for (int i = 0; i < count; i++) {
            progress.run();
            String key = in.readText();
            check(
                    EngineLimits.isRecordKey(key) && state.records.find(key) == null,
                    "length of a record's key",
                    key.length());
            Bytes value = in.readBytes();
            check(value.length() <= EngineLimits.MAX_VALUE_BYTES, "bytes of a value", value.length());
            long version = in.readNumber();
            check(version > 0 && version <= state.lastIndex, "version of a record", version);
            long end = in.readNumber();
            boolean ends = end != Long.MAX_VALUE;
            check(!ends || (end >= 0 && end <= 2 * EngineLimits.MAX_LEASE_NANOS), "end of a record", end);
            state.put(new RecordState(key, value, version, end));
        }
        check(state.records.bytes() <= EngineLimits.MAX_RECORD_BYTES, "bytes of all records", state.records.bytes());
    }

    private static long readTime(ByteReader in) {
        long nanos = in.readNumber();
        check(nanos >= 0 && nanos <= EngineLimits.MAX_LEASE_NANOS, "machine time", nanos);
        return nanos;
    }

    private static boolean isNumber(long number) {
        return number >= 0 && number < EngineLimits.MAX_NUMBER;
    }

    private static void check(boolean holds, String description, long value) {
        if (!holds) {
            throw new CorruptDataException("snapshot out of range: " + description + " " + value);
        }
    }
}
