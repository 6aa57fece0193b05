package io.claviger.engine;

import org.jspecify.annotations.Nullable;

/** A live session. Its grants and its waiters end with it. */
final class SessionState extends Expirable {
    private static final int SESSION_BYTES = 300;

    final long id;
    final SessionKind kind;
    final long ttlNanos;
    final OwnerKey secret;
    final String label;
    final AddressMemoryShare share;
    final long openedNanos;
    int attachment = 1;

    /** Whether the client has disconnected for good. The session then ends with its last grant. */
    boolean detached;

    long renewedNanos;

    /** The replies that are kept for retries. They exist only after the first command with a sequence number. */
    @Nullable
    RetryReplyWindow replies;

    /** The memory of these replies, as it was last added to {@link MachineState#replyBytes}. */
    long replyBytes;

    /** The oldest claim. The others follow in a ring. */
    @Nullable
    Claim claims;

    int claimCount;

    SessionState(
            long id,
            SessionKind kind,
            long ttlNanos,
            OwnerKey secret,
            String label,
            AddressMemoryShare share,
            long openedNanos) {
        this.id = id;
        this.kind = kind;
        this.ttlNanos = ttlNanos;
        this.secret = secret;
        this.label = label;
        this.share = share;
        this.openedNanos = openedNanos;
        this.renewedNanos = openedNanos;
    }

    /** Returns the approximate memory of this session, without its claims. */
    long bytes() {
        return bytesOf(label) + (replies == null ? 0 : replies.bytes());
    }

    /** Returns the approximate memory of a new session. */
    static long bytesOf(String label) {
        return SESSION_BYTES + EngineLimits.textBytes(label.length());
    }

    @Override
    long deadlineNanos() {
        return ttlNanos == 0 ? Long.MAX_VALUE : renewedNanos + ttlNanos;
    }

    /** Returns whether the session was opened with a secret of {@link AuxiliarySessionMarker}. */
    boolean isAuxiliary() {
        return AuxiliarySessionMarker.isMarked(id, secret);
    }

    boolean isWriteSession() {
        return AuxiliarySessionMarker.isWriteSession(id, secret, ttlNanos);
    }

    RetryReplyWindow window() {
        if (replies == null) {
            replies = new RetryReplyWindow();
        }
        return replies;
    }

    /** Returns the claim of this session with the given key; null if there is none. */
    @Nullable
    Claim find(MachineState state, OwnerKey key) {
        Claim claim = state.claims.find(key);
        return claim != null && claim.session == this ? claim : null;
    }

    void add(Claim claim) {
        Claim head = claims;
        if (head == null) {
            claim.sessionPrevious = claim;
            claim.sessionNext = claim;
            claims = claim;
        } else {
            Claim tail = linked(head.sessionPrevious);
            claim.sessionPrevious = tail;
            claim.sessionNext = head;
            tail.sessionNext = claim;
            head.sessionPrevious = claim;
        }
        claimCount++;
    }

    void remove(Claim claim) {
        Claim previous = linked(claim.sessionPrevious);
        Claim next = linked(claim.sessionNext);
        claim.sessionPrevious = null;
        claim.sessionNext = null;
        if (next == claim) {
            claims = null;
        } else {
            previous.sessionNext = next;
            next.sessionPrevious = previous;
            claims = claims == claim ? next : claims;
        }
        claimCount--;
    }

    private static Claim linked(@Nullable Claim neighbour) {
        if (neighbour == null) {
            throw new IllegalStateException("a claim outside its ring");
        }
        return neighbour;
    }
}
