package io.claviger.engine;

import org.jspecify.annotations.Nullable;

/**
 * Decides whether a server has the memory for a command, before the command gets into its log.
 *
 * <p>{@link CommandApplier} limits names, claims, sessions and records. Its results are a part of the format level, because a log
 * must keep its meaning. This class adds what those limits leave out: kept replies, the tables of actors, and the growth
 * by an adoption. It changes nothing, and no result of a command depends on it, so its figures need no format level.
 */
record MemoryAdmission(MachineState state) {
    /** The memory of a session's reply window with one reply, which a session may always have. */
    static final int WINDOW_BYTES = 300;

    /** The memory of a claim in the tables of {@link ActorClaimIndex}. */
    static final int ACTOR_BYTES = 340;

    /** The memory of a kept reply beyond what {@link RetryReplyWindow#bytes()} counts: the mark of a withdrawn key. */
    static final int MARK_BYTES = 50;

    /** A client with at most this many unacknowledged commands may use the reserve for replies. */
    static final int FEW_REPLIES = 256;

    /** Kept replies may use an eighth of the limit even if the rest is full, so that clients can still release. */
    static final int REPLIES_DIVISOR = 8;

    static final int RESERVE_DIVISOR = 16;
    private static final int FREE_DIVISOR = 3;

    /** A limit counts as reached a little early, because a refused request leaves as much free as it needed. */
    private static final int MARGIN_DIVISOR = 128;

    private static final long MIN_MARGIN_BYTES = 1024;
    private static final long MAX_MARGIN_BYTES = 256 * 1024;

    /** Returns whether the data that a command would store fits. A retry stores nothing. */
    boolean hasRoomFor(Command command) {
        return switch (command) {
            case Command.OpenSession open ->
                fits(state.shareOf(open.address()), SessionState.bytesOf(open.label()) + WINDOW_BYTES);
            case Command.Acquire acquire -> {
                SessionState session = senderOfNew(command);
                yield session == null
                        || fits(session.share, bytesOf(acquire, session))
                        || state.claims.find(acquire.key()) != null;
            }
            case Command.Adopt adopt -> {
                SessionState session = senderOfNew(command);
                long needed = session == null ? 0 : growth(adopt, session);
                yield session == null || needed <= 0 || fits(session.share, needed);
            }
            case Command.PutRecord put -> senderOfNew(command) == null || fits(put);
            case Command.Release _,
                    Command.Renew _,
                    Command.RenewSession _,
                    Command.Withdraw _,
                    Command.HandOff _,
                    Command.DeleteRecord _,
                    Command.EndSession _,
                    Command.AttachSession _,
                    Command.DetachSession _,
                    Command.Revoke _,
                    Command.LimitMemory _,
                    Command.RaiseCounters _,
                    Command.Tick _ -> true;
        };
    }

    private boolean fits(Command.PutRecord put) {
        RecordState present = state.records.find(put.key());
        long needed = new RecordState(put.key(), put.value(), 0, 0).size() - (present == null ? 0 : present.size());
        // The engine gives its own reason if the records exceed their own limit.
        return needed <= 0 || needed <= freeBytes() || state.records.bytes() + needed > state.maxRecordBytes;
    }

    /**
     * Returns whether the reply to a command may be kept. An address gets no more than remains free afterwards. The
     * same holds for a session within its address. A command that acknowledges all earlier ones is always allowed.
     */
    boolean hasRoomForReply(Command command) {
        Origin origin = command.origin();
        SessionState session = origin.sequence() <= 1 ? null : senderOfNew(command);
        if (session == null || command instanceof Command.EndSession) {
            return true;
        }
        long floor = session.replies == null ? 0 : session.replies.floor();
        long unacknowledged = origin.sequence() - Math.max(floor, origin.acknowledged());
        long room = state.maxBytes / REPLIES_DIVISOR + Math.max(0, freeBytes()) / FREE_DIVISOR;
        long taken = state.replyBytes + session.share.replyBytes;
        return unacknowledged <= 1
                || taken + session.replyBytes <= room
                || (unacknowledged <= FEW_REPLIES && taken <= room + state.maxBytes / RESERVE_DIVISOR);
    }

    /** Returns whether so little room is left that the requests of every address are refused or soon will be. */
    boolean isFull() {
        return !fits(new AddressMemoryShare(""), margin(state.maxBytes));
    }

    /** Returns whether some address has so little room left that its requests are refused or soon will be. */
    boolean isShareFull() {
        long margin = margin(state.maxBytes);
        return !fits(state.kept.share, margin) || state.shares().stream().anyMatch(share -> !fits(share, margin));
    }

    /** Returns whether so little room is left for records that writes are refused or soon will be. */
    boolean areRecordsFull() {
        return state.records.size() >= EngineLimits.MAX_RECORDS
                || state.records.bytes() + 4 * margin(state.maxRecordBytes) >= state.maxRecordBytes;
    }

    private static long margin(long limit) {
        return Math.max(MIN_MARGIN_BYTES, Math.min(limit / MARGIN_DIVISOR, MAX_MARGIN_BYTES));
    }

    /** Returns the memory of the kept replies of a session. */
    static long replyBytes(SessionState session) {
        RetryReplyWindow window = session.replies;
        return window == null ? 0 : window.bytes() + (long) MARK_BYTES * window.count();
    }

    /** Returns the session of a command; null if the command is a retry, or has no effect for lack of a session. */
    private @Nullable SessionState senderOfNew(Command command) {
        Origin origin = command.origin();
        SessionState session = state.sessions.find(origin.session());
        if (session == null || session.attachment != origin.attachment()) {
            return null;
        }
        RetryReplyWindow window = session.replies;
        boolean retry = origin.sequence() != 0
                && window != null
                && (origin.sequence() <= window.floor() || window.get(origin.sequence()) != null);
        return retry ? null : session;
    }

    private static long bytesOf(Command.Acquire acquire, SessionState session) {
        return MachineState.bytesOf(acquire, acquire.minimumNanos() == 0 ? "" : session.label)
                + (acquire.actor().isEmpty() ? 0 : ACTOR_BYTES);
    }

    /** Returns by how much a parked grant grows with its actor, and with the label of its new session. */
    private long growth(Command.Adopt adopt, SessionState session) {
        Claim parked = state.parking.find(state, adopt.ticket());
        if (parked == null) {
            return 0;
        }
        int label = parked instanceof MinimumHoldClaim minimumHold
                ? session.label.length() - minimumHold.label.length()
                : 0;
        return EngineLimits.textBytes(adopt.actor().length() + label)
                + (adopt.actor().isEmpty() ? 0 : ACTOR_BYTES);
    }

    private boolean fits(AddressMemoryShare share, long more) {
        return bytesOf(share) + 2 * more <= freeBytes();
    }

    static long bytesOf(AddressMemoryShare share) {
        return share.bytes + tableBytes(share.sessions, share.actors);
    }

    long freeBytes() {
        return state.maxBytes
                - state.bytes
                - state.records.bytes()
                - tableBytes(state.sessions.size(), state.actors.size());
    }

    private static long tableBytes(long sessions, long claimsWithActor) {
        return sessions * WINDOW_BYTES + claimsWithActor * ACTOR_BYTES;
    }
}
