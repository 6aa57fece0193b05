package io.claviger.server.ldlm;

import io.claviger.engine.Command;
import io.claviger.engine.Event;
import io.claviger.engine.LockMachine;
import io.claviger.engine.LossReason;
import io.claviger.engine.Origin;
import io.claviger.engine.OwnerKey;
import io.claviger.protocol.ldlm.Error;
import io.claviger.protocol.ldlm.LockRequest;
import io.claviger.protocol.ldlm.LockResponse;
import io.claviger.protocol.ldlm.RenewRequest;
import io.claviger.protocol.ldlm.TryLockRequest;
import io.claviger.protocol.ldlm.UnlockRequest;
import io.claviger.protocol.ldlm.UnlockResponse;
import io.claviger.server.access.Caller;
import io.claviger.server.access.AccessRole;
import io.claviger.server.gate.AuthorizationGate;
import io.claviger.server.gate.Operation;
import io.claviger.server.sequencer.Acquisition;
import io.claviger.server.sequencer.CommandBytes;
import io.claviger.server.sequencer.Sequencer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A session of LDLM: a gRPC connection or a REST session. It owns the locks that were acquired in it. Any session may
 * unlock or renew a lock if it knows the name and the key, and may lock the name.
 *
 * <p>Confined to the engine's thread. Every call gets one answer through its {@link LdlmReply}. The order of the checks
 * and the texts are those of LDLM. Requests for a lock are granted first in, first out (L2), and a cancelled request is
 * never granted (S9).
 */
public final class LdlmSession {
    private static final OwnerKey NO_KEY = new OwnerKey(0, 0);

    private final LdlmSessions all;
    private volatile AuthorizationGate.CommandSubmitter pass;
    private final String label;
    private final String address;
    private final Runnable disconnect;
    private final SessionLog log;
    private final Map<OwnerKey, Acquisition> waiting = new HashMap<>();
    private State state = State.NEW;
    private Origin origin = Origin.unnumbered(0);
    private long newestToken;

    /** Why the engine refused to open this session; null if it has not, or has opened it since. */
    private Event.@Nullable Rejected notOpened;

    /** The memory of the commands that the sequencer has not answered. */
    private long unansweredBytes;

    /**
     * The progress of the session. The engine knows the session while it is open. If its locks survive it, the engine
     * knows it for longer.
     */
    private enum State {
        NEW,
        OPEN,
        ENDED
    }

    /** A lock request in the engine's units. The key is empty if the server chooses it. */
    private record Acquire(String name, int size, long leaseNanos, long waitNanos, boolean queueing, String key) {}

    /** The result of a search for a lock by name and key. */
    private enum Match {
        /** The name is not in use. */
        FREE,
        /** The name is in use, but not with this key. */
        OTHER_KEY,
        /** The lock is held with this key, without a lease. */
        HELD,
        /** The lock is held with this key, with a lease. */
        LEASED,
        /** The caller may not lock the name, and the key is not of its own grant. */
        NOT_ALLOWED
    }

    LdlmSession(LdlmSessions all, AuthorizationGate.CommandSubmitter pass, String label, String address, Runnable disconnect) {
        this.all = all;
        this.pass = pass;
        this.label = label;
        this.address = address;
        this.disconnect = disconnect;
        this.log = new SessionLog(label, pass.caller());
    }

    /**
     * Returns whether a caller may use this session, which belongs to its first identity (A2). The session then follows
     * this caller's credential, so that a password can be replaced. Thread-safe.
     */
    public boolean accepts(Caller caller) {
        Caller owner = pass.caller();
        if (owner.isSameAs(caller) && !owner.isValid()) {
            pass = all.gate().submitterFor(caller);
        }
        return owner.isSameAs(caller);
    }

    /**
     * Locks, and waits until the lock is granted. A wait timeout of 0 or none means no limit.
     *
     * @return the request, whose {@link Acquisition#cancelled} must be called if the client cancels the call
     */
    public Acquisition lock(LockRequest request, LdlmReply<LockResponse> reply) {
        long wait = request.getWaitTimeoutSeconds();
        Acquire asked = new Acquire(
                request.getName(),
                request.hasSize() ? request.getSize() : 1,
                TimeUnit.SECONDS.toNanos(request.getLockTimeoutSeconds()),
                wait == 0 ? Long.MAX_VALUE : TimeUnit.SECONDS.toNanos(wait),
                true,
                request.getKey());
        return acquire(asked, logged("Lock", asked.name(), reply));
    }

    /** Locks if the lock is free. Otherwise the answer has {@code locked} = false and no error. */
    public Acquisition tryLock(TryLockRequest request, LdlmReply<LockResponse> reply) {
        Acquire asked = new Acquire(
                request.getName(),
                request.hasSize() ? request.getSize() : 1,
                TimeUnit.SECONDS.toNanos(request.getLockTimeoutSeconds()),
                0,
                false,
                request.getKey());
        return acquire(asked, logged("TryLock", asked.name(), reply));
    }

    /** Unlocks the lock with this name and key, whichever session acquired it. */
    public void unlock(UnlockRequest request, LdlmReply<UnlockResponse> reply) {
        unlockNow(request, logged("Unlock", request.getName(), reply));
    }

    private void unlockNow(UnlockRequest request, LdlmReply<UnlockResponse> reply) {
        String name = request.getName();
        // The request may still wait on a connection whose end only the client has noticed.
        parsed(request.getKey()).ifPresent(key -> all.withdraw(pass.caller(), key));
        match(name, request.getKey(), reply, (match, key) -> {
            if (match == Match.FREE) {
                reply.answer(LdlmAnswers.notUnlocked(name, LdlmAnswers.NO_SUCH_LOCK));
            } else if (match == Match.OTHER_KEY) {
                reply.answer(LdlmAnswers.notUnlocked(name, LdlmAnswers.INVALID_KEY));
            } else {
                submitForGrant(key, sender -> new Command.Release(sender, key), reply, answer -> {
                    if (answer instanceof Event.Released) {
                        reply.answer(LdlmAnswers.unlocked(name));
                    } else if (answer instanceof Event.NotHeld) {
                        notHeld(name, reply);
                    } else {
                        reply.answer(LdlmAnswers.notUnlocked(name, LdlmAnswers.refusal(answer)));
                    }
                });
            }
        });
    }

    /**
     * Answers an unlock that found no grant. Either the lock ended after the search, or only its minimum time still
     * keeps the permits taken.
     */
    private void notHeld(String name, LdlmReply<UnlockResponse> reply) {
        all.loop()
                .await(
                        all.sequencer().query(machine -> machine.isInUse(name)),
                        used -> reply.answer(LdlmAnswers.notUnlocked(
                                name, used ? LdlmAnswers.INVALID_KEY : LdlmAnswers.NO_SUCH_LOCK)),
                        failed -> reply.unavailable("the server does not answer; nothing was done"));
    }

    /** Restarts the lock timeout of the lock with this name and key. A lock without a timeout cannot be renewed. */
    public void renew(RenewRequest request, LdlmReply<LockResponse> reply) {
        renewNow(request, logged("Renew", request.getName(), reply));
    }

    private void renewNow(RenewRequest request, LdlmReply<LockResponse> reply) {
        String name = request.getName();
        if (request.getLockTimeoutSeconds() <= 0) {
            reply.answer(LdlmAnswers.notLocked(name, LdlmAnswers.LOCK_TIMEOUT));
            return;
        }
        long leaseNanos = TimeUnit.SECONDS.toNanos(request.getLockTimeoutSeconds());
        match(name, request.getKey(), reply, (match, key) -> {
            if (match != Match.LEASED) {
                reply.answer(LdlmAnswers.notLocked(name, LdlmAnswers.NOT_RENEWED));
                return;
            }
            submitForGrant(key, sender -> new Command.Renew(sender, key, leaseNanos), reply, answer -> {
                if (answer instanceof Event.Renewed renewed) {
                    reply.answer(LdlmAnswers.renewed(name, renewed));
                } else {
                    boolean lost = answer instanceof Event.NotHeld;
                    reply.answer(
                            LdlmAnswers.notLocked(name, lost ? LdlmAnswers.NOT_RENEWED : LdlmAnswers.refusal(answer)));
                }
            });
        });
    }

    /**
     * Ends the session, because the client has disconnected. Waiting requests are withdrawn. Locks are released, unless
     * the server is configured to keep them. A second call only runs {@code then}.
     *
     * @param then runs when this is done
     */
    public void end(Runnable then) {
        State was = state;
        state = State.ENDED;
        if (was != State.OPEN) {
            then.run();
            return;
        }
        all.closed(this);
        logEnd();
        List.copyOf(waiting.values()).forEach(Acquisition::cancelled);
        waiting.clear();
        if (all.isStopping()) {
            then.run();
            return;
        }
        Command end = all.isKeeping() ? new Command.DetachSession(id(), 0) : new Command.EndSession(origin);
        Sequencer.pass(pass.submit(end), ended -> then.run(), closing -> then.run());
        all.gate().unsubscribe(id());
    }

    long id() {
        return origin.session();
    }

    void serverCloses() {
        List.copyOf(waiting.values()).forEach(request -> request.end(Acquisition.Ending.SERVER_CLOSES));
    }

    private Acquisition acquire(Acquire asked, LdlmReply<LockResponse> reply) {
        boolean open = admit(reply);
        if (open && notOpened != null && state == State.NEW) {
            if (!isDenied(notOpened, reply)) {
                reply.unavailable(LdlmAnswers.refusal(notOpened).getMessage());
            }
            open = false;
        }
        Acquisition acquisition = new Acquisition(pass, all.loop(), waiting, id(), new Outcome(asked, reply));
        if (!open) {
            return acquisition;
        }
        Optional<OwnerKey> chosen = parsed(asked.key());
        Error fault = fault(asked);
        if (fault != null) {
            reply.answer(LdlmAnswers.notLocked(asked.name(), fault));
        } else if (chosen.isPresent() && !all.reserve(chosen.get(), asked.name(), acquisition)) {
            reply.answer(LdlmAnswers.notLocked(asked.name(), LdlmAnswers.KEY_IN_USE));
        } else {
            Command.Acquire command = command(asked, chosen.orElseGet(all::nextKey));
            count(command, acquisition.start(command, asked.waitNanos()));
        }
        return acquisition;
    }

    /**
     * Returns the error in a lock request; null if there is none. The order of these checks is that of LDLM, and
     * clients can see it. Negative seconds stay negative in nanoseconds.
     */
    private static @Nullable Error fault(Acquire asked) {
        if (asked.leaseNanos() < 0) {
            return LdlmAnswers.LOCK_TIMEOUT;
        }
        if (asked.waitNanos() < 0) {
            return LdlmAnswers.WAIT_TIMEOUT;
        }
        if (asked.name().isEmpty()) {
            return LdlmAnswers.NAME_EMPTY;
        }
        if (asked.size() <= 0) {
            return LdlmAnswers.INVALID_SIZE;
        }
        return asked.key().isEmpty() || parsed(asked.key()).isPresent() ? null : LdlmAnswers.NO_UUID;
    }

    private Command.Acquire command(Acquire asked, OwnerKey key) {
        return new Command.Acquire(
                origin,
                asked.name(),
                key,
                1,
                asked.size(),
                asked.leaseNanos(),
                asked.queueing() ? Command.Waiting.QUEUE : Command.Waiting.NEVER,
                Command.Renewing.BY_KEY,
                "");
    }

    /** Continues with the result of a search. The key is valid only if the lock is held with it. */
    private interface Matched {
        void as(Match match, OwnerKey key);
    }

    private void match(String name, String keyText, LdlmReply<?> reply, Matched then) {
        if (!admit(reply)) {
            return;
        }
        Optional<OwnerKey> key = parsed(keyText);
        all.loop()
                .await(
                        all.sequencer().query(machine -> match(machine, name, key)),
                        found -> {
                            if (found == Match.NOT_ALLOWED) {
                                reply.denied(all.gate().notAllowed(pass.caller(), Operation.LOCK, name));
                            } else {
                                then.as(found, key.orElse(NO_KEY));
                            }
                        },
                        failed -> reply.unavailable("the server does not answer; nothing was done"));
    }

    /** LDLM compares keys as text, so a key in capitals is a different key. */
    private static Optional<OwnerKey> parsed(String key) {
        return OwnerKey.parse(key).filter(known -> known.text().equals(key) && !known.equals(NO_KEY));
    }

    private Match match(LockMachine machine, String name, Optional<OwnerKey> key) {
        boolean held = key.flatMap(machine::nameHeldBy).filter(name::equals).isPresent();
        if (!pass.caller().may(AccessRole.LOCK, name) && !(held && pass.holds(machine, id(), key.get()))) {
            return Match.NOT_ALLOWED;
        }
        if (held) {
            return machine.isLeased(key.get()) ? Match.LEASED : Match.HELD;
        }
        return machine.isInUse(name) ? Match.OTHER_KEY : Match.FREE;
    }

    /**
     * Opens the session with its first request. Returns false, and answers the request, if the session has ended or
     * has too many unanswered commands.
     */
    private boolean admit(LdlmReply<?> reply) {
        if (unansweredBytes > all.sequencer().allowanceBytes()) {
            reply.unavailable("too many requests of this client wait for the disk; nothing was done. Try again later");
            return false;
        }
        openIfNew();
        if (state == State.ENDED) {
            reply.unavailable("the session has ended");
        }
        return state != State.ENDED;
    }

    private void openIfNew() {
        if (state == State.NEW) {
            state = State.OPEN;
            long id = all.nextId();
            origin = Origin.unnumbered(id);
            all.opened(this);
            pass.subscribe(id, this::notice);
            Command open = new Command.OpenSession(id, all.kind(), 0, all.nextSecret(), label, address);
            all.loop().await(pass.submit(open), answer -> opened(id, answer), unknown -> endUnknown());
        }
    }

    private void opened(long id, Event.Reply answer) {
        notOpened = answer instanceof Event.Rejected rejected ? rejected : null;
        if (answer instanceof Event.SessionOpened) {
            log.started(id);
        } else if (state == State.OPEN) {
            // Let the next request try again, because other sessions may have ended by then.
            state = State.NEW;
            all.closed(this);
            all.gate().unsubscribe(id);
        }
    }

    private void notice(Event.Notice notice) {
        if (notice instanceof Event.Granted granted) {
            Acquisition request = waiting.get(granted.key());
            if (request != null) {
                request.granted(granted);
            }
        }
        if (notice instanceof Event.Dismissed dismissed && waiting.get(dismissed.key()) != null) {
            waiting.get(dismissed.key()).dismissed(dismissed);
        }
        // The protocol has no message for a lost lock. The client learns of the loss with its next renewal or unlock.
        if (notice instanceof Event.Lost lost && lost.reason() == LossReason.EXPIRED) {
            log.expired(id(), lost.name());
        }
    }

    /** Logs a request, and later its response. Costs nothing if requests are not logged. */
    private <T> LdlmReply<T> logged(String kind, String name, LdlmReply<T> reply) {
        if (!SessionLog.logsRequests()) {
            return reply;
        }
        if (state == State.NEW) {
            // Open the session first, so that the log entry of its first request can contain the session id.
            openIfNew();
        }
        log.request(id(), kind, name);
        return log.response(id(), kind, reply);
    }

    private void logEnd() {
        if (!SessionLog.logsSessions()) {
            return;
        }
        log.ended(id());
        if (!all.isKeeping()) {
            long ended = id();
            Sequencer.pass(
                    all.sequencer().query(machine -> machine.claimCount(ended)),
                    locks -> {
                        if (locks > 0) {
                            log.cleanup(ended, locks);
                        }
                    },
                    closing -> {});
        }
    }

    /**
     * Submits a renewal or a release. A full server opens no session, but the holder of a grant that outlived its
     * connection has no other. Then the command is sent in the session of the grant.
     */
    private void submitForGrant(
            OwnerKey key, Function<Origin, Command> command, LdlmReply<?> reply, Consumer<Event.Reply> answered) {
        Consumer<Event.Reply> then = answer -> {
            if (!isDenied(answer, reply)) {
                answered.accept(answer);
            }
        };
        submit(command.apply(origin), reply, answer -> {
            Event.Rejected refusal = notOpened;
            if (refusal == null || !(answer instanceof Event.Rejected)) {
                then.accept(answer);
                return;
            }
            Consumer<OptionalLong> asHolder = holder -> holder.ifPresentOrElse(
                    id -> submit(command.apply(Origin.unnumbered(id)), reply, then), () -> then.accept(refusal));
            all.loop()
                    .await(
                            all.sequencer().query(machine -> machine.keptSessionOf(key)),
                            asHolder,
                            failed -> then.accept(refusal));
        });
    }

    /** Answers a call if the engine's reply is a refusal of the caller's identity. */
    private static boolean isDenied(Event.Reply answer, LdlmReply<?> reply) {
        if (answer instanceof Event.Rejected rejected && !rejected.denial().isEmpty()) {
            reply.denied(rejected);
            return true;
        }
        return false;
    }

    private void submit(Command command, LdlmReply<?> reply, Consumer<Event.Reply> then) {
        CompletionStage<Event.Reply> answer = pass.submit(command);
        count(command, answer);
        all.loop().await(answer, then, unknown -> outcomeUnknown(reply));
    }

    /** Counts the memory of a command until its answer, even if the client cancels its call before. */
    private void count(Command command, CompletionStage<?> answer) {
        if (!answer.toCompletableFuture().isDone()) {
            int bytes = CommandBytes.of(command);
            unansweredBytes += bytes;
            answer.whenComplete((reply, failure) -> all.loop().run(() -> unansweredBytes -= bytes));
        }
    }

    private void outcomeUnknown(LdlmReply<?> reply) {
        reply.unavailable("the server did not confirm the request: it was perhaps done. Its session ends");
        endUnknown();
    }

    /**
     * Ends the session after a request with an unknown outcome, so that a possible grant is released (S9). If the
     * server is configured to keep locks of ended sessions, the session continues.
     */
    private void endUnknown() {
        if (state == State.OPEN && !all.isKeeping()) {
            List.copyOf(waiting.values()).forEach(request -> request.end(Acquisition.Ending.SESSION_ENDED));
            end(() -> {});
            disconnect.run();
        }
    }

    private final class Outcome implements Acquisition.Outcome {
        private final Acquire asked;
        private final LdlmReply<LockResponse> reply;
        private final long newestTokenBefore = newestToken;

        Outcome(Acquire asked, LdlmReply<LockResponse> reply) {
            this.asked = asked;
            this.reply = reply;
        }

        @Override
        public boolean isOfEarlierCall(Event.Granted granted) {
            // The engine repeats the grant of a key that is held. Its lock timeout has not started again.
            return granted.token() <= newestTokenBefore;
        }

        @Override
        public void granted(Event.Granted granted) {
            if (state == State.ENDED) {
                // The session ended after this request was submitted. The end of the session or the cancelled call
                // releases the lock.
                reply.unavailable("the session has ended");
            } else {
                newestToken = Math.max(newestToken, granted.token());
                reply.answer(LdlmAnswers.locked(granted));
            }
        }

        @Override
        public void notGranted() {
            reply.answer(LdlmAnswers.notLocked(asked.name(), asked.queueing() ? LdlmAnswers.WAITED_IN_VAIN : null));
        }

        @Override
        public void refused(Event.Reply answer) {
            if (isDenied(notOpened == null ? answer : notOpened, reply)) {
                return;
            }
            Error error = answer instanceof Event.Granted
                    ? LdlmAnswers.KEY_IN_USE
                    : LdlmAnswers.refusal(notOpened == null ? answer : notOpened);
            reply.answer(LdlmAnswers.notLocked(asked.name(), error));
        }

        @Override
        public void ended(Acquisition.Ending ending) {
            reply.unavailable(
                    ending == Acquisition.Ending.SERVER_CLOSES ? "the server is closing" : "the session has ended");
        }

        @Override
        public void unknown() {
            outcomeUnknown(reply);
        }
    }
}
