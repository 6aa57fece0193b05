package io.claviger.engine;

import io.claviger.engine.Command.Acquire;
import io.claviger.engine.Command.Renewing;
import io.claviger.engine.Command.Urgency;
import io.claviger.engine.Command.Waiting;
import io.claviger.engine.Event.Reply;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Applies one command to the state of the engine, as one step. Everything that the command ends is removed before
 * anything is granted. A claim that ends in a step is therefore never granted in the same step (S5, S9).
 */
final class CommandApplier {
    /**
     * The order of expiry. Sessions come before grants, so that a session that ends is not granted anything; then by
     * time, then by age.
     */
    private static final Comparator<Expirable> EXPIRY_ORDER = Comparator.comparingInt(CommandApplier::rank)
            .thenComparingLong(Expirable::deadlineNanos)
            .thenComparingLong(CommandApplier::age);

    private final MachineState state;
    private final long index;
    private final List<Event> notices = new ArrayList<>(0);

    /** The claims that have ended, while their permits have not gone to the waiters yet. */
    private final List<Claim> freed = new ArrayList<>(0);

    private int expired;

    /** The reason why grants end at this point of the step, for the observer. */
    private EndedGrant.Cause cause = EndedGrant.Cause.RELEASED;

    CommandApplier(MachineState state, long index) {
        this.state = state;
        this.index = index;
    }

    /** Applies the command and grants the permits that became free. Returns the reply, followed by the notifications. */
    List<Event> run(Command command) {
        if (command instanceof Command.RaiseCounters raise) {
            // Before the expiry, which can grant tokens.
            state.raiseCounters(raise.floor());
        }
        if (state.deadlines.nextNanos() <= state.nowNanos) {
            // Expiry comes first, so that a late renewal cannot revive a lease, and a new request can get its permits.
            expireDue();
            cause = EndedGrant.Cause.RELEASED;
            grantFreedPermits();
        }
        Reply reply = command.applyTo(this);
        grantFreedPermits();
        if (notices.isEmpty()) {
            return List.of(reply);
        }
        notices.add(0, reply);
        return Collections.unmodifiableList(notices);
    }

    Reply openSession(Command.OpenSession command) {
        long ttl = command.ttlNanos();
        if (!EngineLimits.isTimeToLive(command.kind(), ttl)) {
            return ReplyFactory.rejected(command.session(), Rejection.INVALID_TIME_TO_LIVE);
        }
        if (!EngineLimits.isWellFormed(command.label(), EngineLimits.MAX_LABEL_LENGTH)
                || !EngineLimits.isWellFormed(command.address(), EngineLimits.MAX_LABEL_LENGTH)) {
            return ReplyFactory.rejected(command.session(), Rejection.INVALID_LABEL);
        }
        if (command.session() == 0 || state.sessions.find(command.session()) != null) {
            return ReplyFactory.rejected(command.session(), Rejection.SESSION_EXISTS);
        }
        if (state.sessions.size() >= EngineLimits.MAX_SESSIONS) {
            return ReplyFactory.rejected(command.session(), Rejection.TOO_MANY_SESSIONS);
        }
        AddressMemoryShare share = state.shareOf(command.address());
        SessionState session = new SessionState(
                command.session(), command.kind(), ttl, command.secret(), command.label(), share, state.nowNanos);
        if (!state.hasRoomFor(share, session.bytes())) {
            return ReplyFactory.rejected(command.session(), Rejection.NO_MEMORY);
        }
        state.add(session);
        return new Event.SessionOpened(session.id);
    }

    Reply attachSession(Command.AttachSession command) {
        SessionState session = state.sessions.find(command.session());
        if (session == null || session.kind != SessionKind.TIMED) {
            // A session that is bound to a connection can never move to another one.
            return ReplyFactory.rejected(command.session(), Rejection.UNKNOWN_SESSION);
        }
        if (!session.secret.equals(command.secret())) {
            return ReplyFactory.rejected(command.session(), Rejection.WRONG_SECRET);
        }
        if (command.attachment() < session.attachment) {
            return ReplyFactory.rejected(session.id, Rejection.STALE_ATTACHMENT);
        }
        if (command.attachment() > session.attachment) {
            session.attachment = command.attachment();
            session.renewedNanos = state.nowNanos;
        }
        return new Event.SessionAttached(session.id, session.attachment);
    }

    Reply renewSession(Command.RenewSession command) {
        return applyNumbered(command.origin(), session -> {
            session.renewedNanos = state.nowNanos;
            return new Event.SessionRenewed(session.id);
        });
    }

    Reply endSession(Command.EndSession command) {
        return applyNumbered(command.origin(), session -> {
            cause = EndedGrant.Cause.SESSION_CLOSED;
            end(session);
            return new Event.SessionEnded(session.id, EndReason.CLOSED);
        });
    }

    Reply detachSession(Command.DetachSession command) {
        return applyNumbered(Origin.unnumbered(command.session()), session -> {
            if (session.kind != SessionKind.KEPT) {
                return ReplyFactory.rejected(session.id, Rejection.UNKNOWN_SESSION);
            }
            // The session may already be detached. Clear the flag, so that the loop cannot remove the session early.
            session.detached = false;
            List<Claim> claims = new ArrayList<>();
            ClaimRingIterator.forEach(session.claims, claim -> claim.sessionNext, claims::add);
            for (Claim claim : claims) {
                if (claim.waits()) {
                    free(claim);
                } else if (claim.leaseNanos == 0 && !claim.isRevoked() && command.leaseNanos() != 0) {
                    restartLease(claim, session, command.leaseNanos());
                }
            }
            session.detached = true;
            endIfLeftEmpty(session);
            return new Event.SessionDetached(session.id);
        });
    }

    Reply acquire(Acquire command) {
        return applyNumbered(command.origin(), session -> {
            Rejection invalid = validate(command);
            return invalid != null ? ReplyFactory.rejected(session.id, invalid) : claim(session, command);
        });
    }

    Reply withdraw(Command.Withdraw command) {
        return applyNumbered(command.origin(), session -> {
            Claim claim = session.find(state, command.key());
            if (claim == null) {
                return new Event.Withdrawn(session.id, command.key());
            }
            if (claim.holds() && !claim.isRevoked()) {
                return ReplyFactory.granted(claim);
            }
            boolean waited = claim.waits();
            end(claim);
            // By withdrawing a grant that was revoked in the meantime, the client confirms the revocation.
            return waited
                    ? new Event.Withdrawn(session.id, command.key())
                    : new Event.NotHeld(session.id, command.key());
        });
    }

    Reply release(Command.Release command) {
        return applyNumbered(command.origin(), session -> {
            Claim claim = state.claims.find(command.key());
            if (claim == null || !claim.holds() || (claim.session == state.kept && !command.unused())) {
                return new Event.NotHeld(session.id, command.key());
            }
            long token = claim.number;
            if (claim.session != session) {
                notifyLost(claim, LossReason.RELEASED);
            }
            if (command.unused()) {
                free(claim);
            } else {
                end(claim);
            }
            return new Event.Released(session.id, command.key(), claim.lock.name, token);
        });
    }

    Reply renew(Command.Renew command) {
        return applyNumbered(command.origin(), session -> {
            if (!EngineLimits.isLease(command.leaseNanos())) {
                return ReplyFactory.rejected(session.id, Rejection.INVALID_LEASE);
            }
            Claim claim = state.claims.find(command.key());
            if (claim == null || !claim.holds() || claim.isRevoked() || !claim.hasSession()) {
                return new Event.NotHeld(session.id, command.key());
            }
            restartLease(claim, session, command.leaseNanos());
            return new Event.Renewed(session.id, command.key(), claim.number, claim.leaseNanos);
        });
    }

    Reply handOff(Command.HandOff command) {
        return applyNumbered(command.origin(), session -> {
            if (command.parkNanos() == 0 || !EngineLimits.isLease(command.parkNanos())) {
                return ReplyFactory.rejected(session.id, Rejection.INVALID_LEASE);
            }
            Claim claim = session.find(state, command.key());
            if (claim == null || !claim.holds() || claim.isRevoked()) {
                return new Event.NotHeld(session.id, command.key());
            }
            if (state.claims.find(command.ticket()) != null) {
                return ReplyFactory.rejected(session.id, Rejection.KEY_MISMATCH);
            }
            if (state.parking.claimCount >= EngineLimits.MAX_CLAIMS_PER_SESSION) {
                return ReplyFactory.rejected(session.id, Rejection.TOO_MANY_CLAIMS);
            }
            if (!state.hasRoomFor(state.parking.share, state.bytesWithName(claim))) {
                return ReplyFactory.rejected(session.id, Rejection.NO_MEMORY);
            }
            cause = EndedGrant.Cause.HANDED_OFF;
            observeEnd(claim);
            state.park(claim, command.ticket(), command.parkNanos());
            endIfLeftEmpty(session);
            return new Event.HandedOff(session.id, command.key());
        });
    }

    Reply adopt(Command.Adopt command) {
        return applyNumbered(command.origin(), session -> {
            Rejection invalid = EngineLimits.validate(command.leaseNanos(), command.actor());
            if (invalid != null) {
                return ReplyFactory.rejected(session.id, invalid);
            }
            Claim known = state.claims.find(command.key());
            if (known != null) {
                // In a retry, the grant has already moved from the ticket to this key.
                boolean repeated = known.session == session
                        && known.holds()
                        && state.parking.find(state, command.ticket()) == null;
                return repeated
                        ? ReplyFactory.stateOf(known)
                        : ReplyFactory.rejected(session.id, Rejection.KEY_MISMATCH);
            }
            if (session.replies != null && session.replies.isWithdrawn(command.key())) {
                return ReplyFactory.rejected(session.id, Rejection.KEY_WITHDRAWN);
            }
            Claim parked = state.parking.find(state, command.ticket());
            if (parked == null) {
                return new Event.NotHeld(session.id, command.key());
            }
            return session.claimCount >= EngineLimits.MAX_CLAIMS_PER_SESSION
                    ? ReplyFactory.rejected(session.id, Rejection.TOO_MANY_CLAIMS)
                    : takeOver(parked, session, command);
        });
    }

    private Reply takeOver(Claim parked, SessionState session, Command.Adopt command) {
        Claim claim = state.successor(parked, session, command.key(), command.leaseNanos());
        if (command.renewing() == Renewing.BY_KEY) {
            claim.renewByKeyOnly();
        }
        state.adopt(parked, claim, command.actor());
        return ReplyFactory.granted(claim);
    }

    Reply revoke(Command.Revoke command) {
        LockState lock = state.locks.find(command.name());
        int count = 0;
        for (Claim claim : lock == null ? List.<Claim>of() : holders(lock)) {
            boolean inRange = claim.number >= command.oldestToken() && claim.number <= command.newestToken();
            if (inRange && command.key().map(claim::hasKey).orElse(true)) {
                count++;
                revoke(claim, command.urgency());
            }
        }
        return new Event.Revoked(command.name(), count);
    }

    Reply putRecord(Command.PutRecord command) {
        return applyNumbered(command.origin(), session -> new RecordWriteApplier(state, index).put(session, command));
    }

    Reply deleteRecord(Command.DeleteRecord command) {
        return applyNumbered(
                command.origin(), session -> new RecordWriteApplier(state, index).delete(session, command));
    }

    Reply limitMemory(Command.LimitMemory command) {
        state.maxRecordBytes = Math.min(Math.max(0, command.recordBytes()), EngineLimits.MAX_RECORD_BYTES);
        state.maxBytes = Math.max(0, command.allBytes());
        return new Event.MemoryLimited(state.maxRecordBytes, state.maxBytes);
    }

    Reply tick() {
        return new Event.Ticked(expired);
    }

    /** Ends every session, grant and record that has expired. */
    private void expireDue() {
        List<Expirable> due = new ArrayList<>();
        state.deadlines.drainDue(state.nowNanos, due);
        due.sort(EXPIRY_ORDER);
        for (Expirable expirable : due) {
            if (expirable instanceof SessionState session) {
                cause = EndedGrant.Cause.SESSION_EXPIRED;
                if (!session.isAuxiliary()) {
                    state.observer.sessionExpired(session.label, session.claimCount);
                }
                end(session);
                notices.add(new Event.SessionEnded(session.id, EndReason.EXPIRED));
                expired++;
            } else if (expirable instanceof Claim claim && claim.deadlineNanos() <= state.nowNanos) {
                // The end of its session can already have ended the claim, or given it a later deadline. Such claims
                // are skipped.
                cause = EndedGrant.Cause.LEASE_EXPIRED;
                expire(claim);
                expired++;
            } else if (expirable instanceof RecordState record) {
                state.remove(record);
                expired++;
            }
        }
    }

    /**
     * Applies a command of a live session once for each sequence number. A retry gets a reply but has no second effect
     * (S4, S5, S8).
     */
    private Reply applyNumbered(Origin origin, Function<SessionState, Reply> effect) {
        SessionState session = state.sessions.find(origin.session());
        if (session == null) {
            return ReplyFactory.rejected(origin.session(), Rejection.UNKNOWN_SESSION);
        }
        if (origin.attachment() != session.attachment) {
            return ReplyFactory.rejected(session.id, Rejection.STALE_ATTACHMENT);
        }
        if (origin.sequence() == 0) {
            return effect.apply(session);
        }
        if (origin.sequence() < 0 || origin.sequence() >= EngineLimits.MAX_NUMBER) {
            return ReplyFactory.rejected(session.id, Rejection.INVALID_SEQUENCE);
        }
        return applyOnce(session, origin, effect);
    }

    private Reply applyOnce(SessionState session, Origin origin, Function<SessionState, Reply> effect) {
        RetryReplyWindow window = session.window();
        long before = window.bytes();
        window.acknowledge(Math.min(origin.acknowledged(), origin.sequence() - 1));
        long kept = window.bytes();
        state.count(session, kept - before);
        Reply reply = applyOnceInWindow(session, origin, effect);
        if (state.sessions.find(session.id) == session) {
            // Otherwise the session has ended, and all its memory has already been subtracted.
            state.count(session, window.bytes() - kept);
            state.countReplies(session, MemoryAdmission.replyBytes(session));
        }
        return reply;
    }

    private Reply applyOnceInWindow(SessionState session, Origin origin, Function<SessionState, Reply> effect) {
        RetryReplyWindow window = session.window();
        if (origin.sequence() <= window.floor()) {
            return ReplyFactory.rejected(session.id, Rejection.SEQUENCE_FORGOTTEN);
        }
        if (origin.sequence() - window.floor() > EngineLimits.MAX_UNACKNOWLEDGED) {
            return ReplyFactory.rejected(session.id, Rejection.SEQUENCE_TOO_FAR_AHEAD);
        }
        Reply known = window.get(origin.sequence());
        if (known != null) {
            return ReplyFactory.forRetry(state, session, known);
        }
        if (window.characters() >= EngineLimits.MAX_UNACKNOWLEDGED_CHARACTERS) {
            return ReplyFactory.rejected(session.id, Rejection.SEQUENCE_TOO_FAR_AHEAD);
        }
        Reply reply = effect.apply(session);
        window.put(origin.sequence(), reply);
        return reply;
    }

    private static @Nullable Rejection validate(Acquire command) {
        if (command.name().isEmpty() || !EngineLimits.isWellFormed(command.name(), EngineLimits.MAX_NAME_LENGTH)) {
            return Rejection.INVALID_NAME;
        }
        if (command.capacity() < 1) {
            return Rejection.INVALID_CAPACITY;
        }
        if (command.permits() < 1 || command.permits() > command.capacity()) {
            return Rejection.INVALID_PERMITS;
        }
        return EngineLimits.isLease(command.minimumNanos())
                ? EngineLimits.validate(command.leaseNanos(), command.actor())
                : Rejection.INVALID_LEASE;
    }

    private Reply claim(SessionState session, Acquire command) {
        Claim known = state.claims.find(command.key());
        if (known != null && known.session == state.kept) {
            return new Event.NotHeld(session.id, command.key());
        }
        if (known != null) {
            return isSameRequest(known, session, command)
                    ? ReplyFactory.stateOf(known)
                    : ReplyFactory.rejected(session.id, Rejection.KEY_MISMATCH);
        }
        if (session.replies != null && session.replies.isWithdrawn(command.key())) {
            return ReplyFactory.rejected(session.id, Rejection.KEY_WITHDRAWN);
        }
        boolean hasMinimumHold = command.minimumNanos() != 0;
        if (session.claimCount >= EngineLimits.MAX_CLAIMS_PER_SESSION
                || (hasMinimumHold && state.kept.claimCount >= EngineLimits.MAX_CLAIMS_PER_SESSION)) {
            return ReplyFactory.rejected(session.id, Rejection.TOO_MANY_CLAIMS);
        }
        LockState lock = state.locks.find(command.name());
        long needed = MachineState.bytesOf(command, hasMinimumHold ? session.label : "");
        if (!state.hasRoomFor(session.share, needed)
                || (hasMinimumHold && !state.hasRoomFor(state.kept.share, needed))) {
            return ReplyFactory.rejected(session.id, Rejection.NO_MEMORY);
        }
        if (lock == null) {
            lock = state.addLock(command.name(), command.capacity());
        } else if (lock.capacity() != command.capacity()) {
            return ReplyFactory.rejected(session.id, Rejection.CAPACITY_MISMATCH);
        }
        return grantOrQueue(session, lock, command);
    }

    /** Grants a request at once only if no older request waits (L2). Otherwise, the request waits or is not granted. */
    private Reply grantOrQueue(SessionState session, LockState lock, Acquire command) {
        boolean free = lock.queue == null && lock.fits(command.permits());
        if (!free && command.waiting() == Waiting.NEVER) {
            return new Event.NotGranted(session.id, command.key(), lock.name);
        }
        if (lock.waiters() >= EngineLimits.MAX_WAITERS_PER_NAME) {
            return ReplyFactory.rejected(session.id, Rejection.TOO_MANY_WAITERS);
        }
        Claim claim = newClaim(lock, session, command);
        if (command.renewing() == Renewing.BY_KEY) {
            claim.renewByKeyOnly();
        }
        state.register(claim, command.actor());
        if (free) {
            state.grant(claim);
            return ReplyFactory.granted(claim);
        }
        state.enqueue(claim, index);
        if (claim.hasActor()) {
            List<Event.Wait> cycle = DeadlockSearch.amongActors(state).cycleFrom(claim);
            if (!cycle.isEmpty()) {
                state.end(claim);
                return new Event.Deadlock(session.id, command.key(), cycle);
            }
        }
        return new Event.Queued(session.id, command.key(), lock.name);
    }

    private static Claim newClaim(LockState lock, SessionState session, Acquire command) {
        return command.minimumNanos() == 0
                ? new Claim(lock, session, command.key(), command.permits(), command.leaseNanos())
                : new MinimumHoldClaim(
                        lock,
                        session,
                        command.key(),
                        command.permits(),
                        command.leaseNanos(),
                        command.minimumNanos(),
                        session.label);
    }

    static boolean isSameRequest(Claim claim, SessionState session, Acquire command) {
        return claim.session == session
                && claim.lock.name.equals(command.name())
                && claim.lock.capacity() == command.capacity()
                && claim.permits == command.permits();
    }

    /**
     * Restarts a lease from now. A session that is not the holder's can only extend the lease. The holder relies on the
     * length that it knows (S7), and it would not renew a lease that another session has added.
     */
    private void restartLease(Claim claim, SessionState by, long leaseNanos) {
        boolean own = claim.session == by;
        if (leaseNanos != 0 && (own || (claim.leaseNanos != 0 && leaseNanos > claim.leaseNanos))) {
            claim.leaseNanos = leaseNanos;
        }
        claim.renewedNanos = state.nowNanos;
        if (claim.leaseNanos != 0) {
            state.deadlines.arm(claim);
        }
    }

    private void revoke(Claim claim, Urgency urgency) {
        if (!claim.isRevoked()) {
            notifyLost(claim, LossReason.REVOKED);
            claim.revoke();
            state.deadlines.arm(claim);
        }
        // No client acts under a grant without a session, so there is no confirmation to wait for.
        if (urgency == Urgency.NOW || !claim.hasSession()) {
            free(claim);
        }
    }

    private void expire(Claim claim) {
        notifyLost(claim, LossReason.EXPIRED);
        end(claim);
    }

    private void end(SessionState session) {
        session.detached = false;
        while (session.claims != null) {
            end(session.claims);
        }
        state.remove(session);
    }

    /**
     * Ends a claim. Its permits become free, unless its minimum time is still running. The minimum time does not apply
     * to a revoked grant.
     */
    private void end(Claim claim) {
        if (claim.holds() && !claim.isRevoked() && claim.takenUntilNanos() > state.nowNanos) {
            SessionState session = claim.session;
            observeEnd(claim);
            state.keep(claim);
            endIfLeftEmpty(session);
        } else {
            free(claim);
        }
    }

    private void free(Claim claim) {
        SessionState session = claim.session;
        observeEnd(claim);
        state.leaves(claim, cause);
        state.free(claim);
        freed.add(claim);
        endIfLeftEmpty(session);
    }

    private void observeEnd(Claim claim) {
        if (claim.holds() && claim.hasSession() && (claim.isRevoked() || !claim.session.isAuxiliary())) {
            state.observer.ended(new EndedGrant(
                    claim.lock.name,
                    claim.key(),
                    claim.number,
                    claim.label(),
                    claim.heldNanos(state.nowNanos),
                    claim.isRevoked() ? EndedGrant.Cause.REVOKED : cause));
        }
    }

    /** Ends a session whose client has disconnected for good, if it has no grants left. */
    private void endIfLeftEmpty(SessionState session) {
        if (session.detached && session.claims == null) {
            state.remove(session);
        }
    }

    private void grantFreedPermits() {
        if (!freed.isEmpty()) {
            freed.forEach(claim -> grantFromHead(claim.lock));
            state.discard(freed);
            freed.clear();
        }
    }

    private void grantFromHead(LockState lock) {
        while (lock.queue != null && lock.fits(lock.queue.head.permits)) {
            Claim head = lock.queue.head;
            state.dequeue(head);
            state.grant(head);
            notices.add(ReplyFactory.granted(head));
        }
    }

    private static List<Claim> holders(LockState lock) {
        List<Claim> holders = new ArrayList<>();
        ClaimRingIterator.forEach(lock.holders, claim -> claim.lockNext, holders::add);
        return holders;
    }

    /**
     * Notifies the holder of the loss, so that it does not continue without the lock. Does nothing if a revocation has
     * already notified it, or if the grant has no holder.
     */
    private void notifyLost(Claim claim, LossReason reason) {
        if (!claim.isRevoked() && claim.hasSession()) {
            notices.add(new Event.Lost(claim.session.id, claim.key(), claim.lock.name, claim.number, reason));
        }
    }

    private static int rank(Expirable expirable) {
        return expirable instanceof SessionState ? 0 : expirable instanceof Claim ? 1 : 2;
    }

    private static long age(Expirable expirable) {
        if (expirable instanceof Claim claim) {
            return claim.number;
        }
        return expirable instanceof SessionState session ? session.id : ((RecordState) expirable).version;
    }
}
