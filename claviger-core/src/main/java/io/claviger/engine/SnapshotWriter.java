package io.claviger.engine;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.Consumer;
import java.util.zip.CRC32C;

/**
 * Writes the state of an engine as bytes. First come a magic number, the format version and the counters. The sessions
 * follow, ordered by id, each with its replies and its claims in the order of their ring. Then come the grants without
 * a session, and the records, ordered by key. Locks are not written, because the claims contain all their data. A
 * CRC-32C of everything is at the end.
 */
final class SnapshotWriter {
    /** The letters "CLVG". */
    static final int MAGIC = 0x434C5647;

    static final int CHECKSUM_BYTES = 4;

    /** How many bytes are collected before they are flushed. A snapshot can be larger than the free memory. */
    private static final int PART_BYTES = 64 * 1024;

    private final MachineState state;
    private final Consumer<ByteBuffer> target;
    private final CRC32C checksum = new CRC32C();
    private final ByteWriter out = new ByteWriter();
    private final SnapshotNameDictionary names = new SnapshotNameDictionary();

    private SnapshotWriter(MachineState state, Consumer<ByteBuffer> target) {
        this.state = state;
        this.target = target;
    }

    static void write(MachineState state, Consumer<ByteBuffer> target) {
        new SnapshotWriter(state, target).write();
    }

    private void write() {
        out.writeNumber(MAGIC);
        out.writeNumber(LockMachine.LEVEL);
        out.writeNumber(state.lastIndex);
        out.writeNumber(state.lastToken);
        out.writeNumber(state.nowNanos);
        out.writeNumber(state.maxRecordBytes);
        out.writeNumber(state.maxBytes);
        List<SessionState> sessions = new ArrayList<>(state.sessions.size());
        state.sessions.forEach(sessions::add);
        sessions.sort(Comparator.comparingLong(session -> session.id));
        out.writeNumber(sessions.size());
        sessions.forEach(this::write);
        writeClaims(state.parking);
        writeClaims(state.kept);
        out.writeNumber(state.records.size());
        state.records.all().forEach(this::write);
        flush();
        out.writeInt((int) checksum.getValue());
        flush();
    }

    private void flushIfFull() {
        if (out.size() >= PART_BYTES) {
            flush();
        }
    }

    private void flush() {
        checksum.update(out.asBuffer());
        target.accept(out.asBuffer());
        out.clear(Integer.MAX_VALUE);
    }

    private void write(SessionState session) {
        out.writeNumber(session.id);
        out.writeEnum(session.kind);
        out.writeNumber(session.ttlNanos);
        out.writeKey(session.secret);
        out.writeText(session.label);
        out.writeText(session.share.address);
        out.writeNumber(session.openedNanos);
        out.writeNumber(session.attachment);
        out.writeNumber(session.renewedNanos);
        out.writeFlag(session.detached);
        RetryReplyWindow replies = session.replies;
        out.writeByte(replies == null ? 0 : 1);
        if (replies != null) {
            out.writeNumber(replies.floor());
            out.writeNumber(replies.count());
            replies.forEach((sequence, reply) -> {
                out.writeNumber(sequence);
                EventCodec.write(reply, names, out);
            });
        }
        writeClaims(session);
    }

    private void writeClaims(SessionState session) {
        out.writeNumber(session.claimCount);
        ClaimRingIterator.forEach(session.claims, claim -> claim.sessionNext, this::write);
    }

    private void write(RecordState record) {
        out.writeText(record.key);
        record.value.writeTo(out);
        out.writeNumber(record.version);
        out.writeNumber(record.endNanos);
        flushIfFull();
    }

    private void write(Claim claim) {
        names.write(claim.lock.name, out);
        out.writeNumber(claim.lock.capacity());
        out.writeKey(claim.key());
        out.writeNumber(claim.permits);
        out.writeNumber(claim.number);
        out.writeNumber(claim.leaseNanos);
        out.writeNumber(claim.renewedNanos);
        out.writeNumber(claim.sinceSeconds());
        out.writeByte(claim.isRevoked() ? 1 : 0);
        out.writeByte(claim.isRenewedByKey() ? 1 : 0);
        out.writeText(state.actors.of(claim));
        out.writeByte(claim instanceof MinimumHoldClaim ? 1 : 0);
        if (claim instanceof MinimumHoldClaim minimumHold) {
            out.writeNumber(minimumHold.minimumNanos);
            out.writeNumber(minimumHold.takenUntilNanos);
            out.writeText(minimumHold.label);
        }
        flushIfFull();
    }
}
