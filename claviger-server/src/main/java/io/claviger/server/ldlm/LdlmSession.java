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
import io.claviger.server.access.AccessRole;
import io.claviger.server.access.Caller;
import io.claviger.server.gate.AuthorizationGate;
import io.claviger.server.gate.Operation;
import io.claviger.server.sequencer.CommandMemoryEstimator;
import io.claviger.server.sequencer.CommandSequencer;
import io.claviger.server.sequencer.LockAcquisition;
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
 * <p>Confined to the engine's thread. Every call gets one response through its {@link LdlmResponder}. The order of the
 * checks and the texts are those of LDLM. Requests for a lock are granted first in, first out (L2), and a cancelled
 * request is never granted (S9).
 */
public final class LdlmSession {
    private static final OwnerKey NO_KEY = new OwnerKey(0, 0);

    private final LdlmSessionRegistry registry;
    private volatile AuthorizationGate.CommandSubmitter pass;
    private final String label;
    private final String address;
    private final Runnable disconnect;
    private final LdlmSessionLogger log;
    private final Map<OwnerKey, LockAcquisition> waiting = new HashMap<>();
    private State state = State.NEW;
    private Origin origin = Origin.unnumbered(0);
    private long newestToken;

    /**
     * The engine's rejection of the opening of this session; null if there was none, or the session has been opened
     * since.
     */
    private Event.@Nullable Rejected openRejection;

    /** The memory of the commands that the sequencer has not completed. */
    private long pendingBytes;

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
    private record AcquireRequest(
            String name, int size, long leaseNanos, long waitNanos, boolean queueing, String key) {}

    /** The result of a search for a lock by name and key. */
    private enum KeyMatch {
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

    LdlmSession(
            LdlmSessionRegistry registry,
            AuthorizationGate.CommandSubmitter pass,
            String label,
            String address,
            Runnable disconnect) {
        this.registry = registry;
        this.pass = pass;
        this.label = label;
        this.address = address;
        this.disconnect = disconnect;
        this.log = new LdlmSessionLogger(label, pass.caller());
    }

    /**
     * Returns whether a caller may use this session, which belongs to its first identity (A2). The session then follows
     * this caller's credential, so that a password can be replaced. Thread-safe.
     */
    public boolean accepts(Caller caller) {
        Caller owner = pass.caller();
        if (owner.isSameAs(caller) && !owner.isValid()) {
            pass = registry.gate().submitterFor(caller);
        }
        return owner.isSameAs(caller);
    }

    /**
     * Locks, and waits until the lock is granted. A wait timeout of 0 or none means no limit.
     *
     * @return the request, whose {@link LockAcquisition#cancelled} must be called if the client cancels the call
     */
    public LockAcquisition lock(LockRequest request, LdlmResponder<LockResponse> responder) {
        long wait = request.getWaitTimeoutSeconds();
        AcquireRequest requested = new AcquireRequest(
                request.getName(),
                request.hasSize() ? request.getSize() : 1,
                TimeUnit.SECONDS.toNanos(request.getLockTimeoutSeconds()),
                wait == 0 ? Long.MAX_VALUE : TimeUnit.SECONDS.toNanos(wait),
                true,
                request.getKey());
        return acquire(requested, logged("Lock", requested.name(), responder));
    }

    /** Locks if the lock is free. Otherwise the response has {@code locked} = false and no error. */
    public LockAcquisition tryLock(TryLockRequest request, LdlmResponder<LockResponse> responder) {
        AcquireRequest requested = new AcquireRequest(
                request.getName(),
                request.hasSize() ? request.getSize() : 1,
                TimeUnit.SECONDS.toNanos(request.getLockTimeoutSeconds()),
                0,
                false,
                request.getKey());
        return acquire(requested, logged("TryLock", requested.name(), responder));
    }

    /** Unlocks the lock with this name and key, whichever session acquired it. */
    public void unlock(UnlockRequest request, LdlmResponder<UnlockResponse> responder) {
        unlockNow(request, logged("Unlock", request.getName(), responder));
    }

    private void unlockNow(UnlockRequest request, LdlmResponder<UnlockResponse> responder) {
        String name = request.getName();
        // The request may still wait on a connection whose end only the client has noticed.
        parsed(request.getKey()).ifPresent(key -> registry.withdraw(pass.caller(), key));
        match(name, request.getKey(), responder, (match, key) -> {
            if (match == KeyMatch.FREE) {
                responder.respond(LdlmResponses.notUnlocked(name, LdlmResponses.NO_SUCH_LOCK));
            } else if (match == KeyMatch.OTHER_KEY) {
                responder.respond(LdlmResponses.notUnlocked(name, LdlmResponses.INVALID_KEY));
            } else {
                submitForGrant(key, sender -> new Command.Release(sender, key), responder, reply -> {
                    if (reply instanceof Event.Released) {
                        responder.respond(LdlmResponses.unlocked(name));
                    } else if (reply instanceof Event.NotHeld) {
                        notHeld(name, responder);
                    } else {
                        responder.respond(LdlmResponses.notUnlocked(name, LdlmResponses.toError(reply)));
                    }
                });
            }
        });
    }

    /**
     * Responds to an unlock that found no grant. Either the lock ended after the search, or only its minimum time still
     * keeps the permits taken.
     */
    private void notHeld(String name, LdlmResponder<UnlockResponse> responder) {
        registry.loop()
                .await(
                        registry.sequencer().query(machine -> machine.isInUse(name)),
                        used -> responder.respond(LdlmResponses.notUnlocked(
                                name, used ? LdlmResponses.INVALID_KEY : LdlmResponses.NO_SUCH_LOCK)),
                        failed -> responder.unavailable("the server does not answer; nothing was done"));
    }

    /** Restarts the lock timeout of the lock with this name and key. A lock without a timeout cannot be renewed. */
    public void renew(RenewRequest request, LdlmResponder<LockResponse> responder) {
        renewNow(request, logged("Renew", request.getName(), responder));
    }

    private void renewNow(RenewRequest request, LdlmResponder<LockResponse> responder) {
        String name = request.getName();
        if (request.getLockTimeoutSeconds() <= 0) {
            responder.respond(LdlmResponses.notLocked(name, LdlmResponses.INVALID_LOCK_TIMEOUT));
            return;
        }
        long leaseNanos = TimeUnit.SECONDS.toNanos(request.getLockTimeoutSeconds());
        match(name, request.getKey(), responder, (match, key) -> {
            if (match != KeyMatch.LEASED) {
                responder.respond(LdlmResponses.notLocked(name, LdlmResponses.NOT_RENEWED));
                return;
            }
            submitForGrant(key, sender -> new Command.Renew(sender, key, leaseNanos), responder, reply -> {
                if (reply instanceof Event.Renewed renewed) {
                    responder.respond(LdlmResponses.renewed(name, renewed));
                } else {
                    boolean lost = reply instanceof Event.NotHeld;
                    responder.respond(LdlmResponses.notLocked(
                            name, lost ? LdlmResponses.NOT_RENEWED : LdlmResponses.toError(reply)));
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
        registry.closed(this);
        logEnd();
        List.copyOf(waiting.values()).forEach(LockAcquisition::cancelled);
        waiting.clear();
        if (registry.isStopping()) {
            then.run();
            return;
        }
        Command end =
                registry.locksOutliveSessions() ? new Command.DetachSession(id(), 0) : new Command.EndSession(origin);
        CommandSequencer.deliver(pass.submit(end), ended -> then.run(), closing -> then.run());
        registry.gate().unsubscribe(id());
    }

    long id() {
        return origin.session();
    }

    void serverCloses() {
        List.copyOf(waiting.values()).forEach(request -> request.end(LockAcquisition.WaitEndReason.SERVER_CLOSES));
    }

    private LockAcquisition acquire(AcquireRequest requested, LdlmResponder<LockResponse> responder) {
        boolean open = admit(responder);
        if (open && openRejection != null && state == State.NEW) {
            if (!isDenied(openRejection, responder)) {
                responder.unavailable(LdlmResponses.toError(openRejection).getMessage());
            }
            open = false;
        }
        LockAcquisition acquisition =
                new LockAcquisition(pass, registry.loop(), waiting, id(), new AcquireCallback(requested, responder));
        if (!open) {
            return acquisition;
        }
        Optional<OwnerKey> chosen = parsed(requested.key());
        Error invalid = validate(requested);
        if (invalid != null) {
            responder.respond(LdlmResponses.notLocked(requested.name(), invalid));
        } else if (chosen.isPresent() && !registry.reserve(chosen.get(), requested.name(), acquisition)) {
            responder.respond(LdlmResponses.notLocked(requested.name(), LdlmResponses.KEY_IN_USE));
        } else {
            Command.Acquire command = command(requested, chosen.orElseGet(registry::nextKey));
            trackMemory(command, acquisition.start(command, requested.waitNanos()));
        }
        return acquisition;
    }

    /**
     * Returns the error in a lock request; null if there is none. The order of these checks is that of LDLM, and
     * clients can see it. Negative seconds stay negative in nanoseconds.
     */
    private static @Nullable Error validate(AcquireRequest requested) {
        if (requested.leaseNanos() < 0) {
            return LdlmResponses.INVALID_LOCK_TIMEOUT;
        }
        if (requested.waitNanos() < 0) {
            return LdlmResponses.INVALID_WAIT_TIMEOUT;
        }
        if (requested.name().isEmpty()) {
            return LdlmResponses.NAME_EMPTY;
        }
        if (requested.size() <= 0) {
            return LdlmResponses.INVALID_SIZE;
        }
        return requested.key().isEmpty() || parsed(requested.key()).isPresent() ? null : LdlmResponses.KEY_NOT_UUID;
    }

    private Command.Acquire command(AcquireRequest requested, OwnerKey key) {
        return new Command.Acquire(
                origin,
                requested.name(),
                key,
                1,
                requested.size(),
                requested.leaseNanos(),
                requested.queueing() ? Command.Waiting.QUEUE : Command.Waiting.NEVER,
                Command.Renewing.BY_KEY,
                "");
    }

    /** Continues with the result of a search. The key is valid only if the lock is held with it. */
    private interface KeyMatchCallback {
        void accept(KeyMatch match, OwnerKey key);
    }

    private void match(String name, String keyText, LdlmResponder<?> responder, KeyMatchCallback then) {
        if (!admit(responder)) {
            return;
        }
        Optional<OwnerKey> key = parsed(keyText);
        registry.loop()
                .await(
                        registry.sequencer().query(machine -> match(machine, name, key)),
                        found -> {
                            if (found == KeyMatch.NOT_ALLOWED) {
                                responder.denied(registry.gate().notAllowed(pass.caller(), Operation.LOCK, name));
                            } else {
                                then.accept(found, key.orElse(NO_KEY));
                            }
                        },
                        failed -> responder.unavailable("the server does not answer; nothing was done"));
    }

    /** LDLM compares keys as text, so a key in capitals is a different key. */
    private static Optional<OwnerKey> parsed(String key) {
        return OwnerKey.parse(key).filter(known -> known.text().equals(key) && !known.equals(NO_KEY));
    }

    private KeyMatch match(LockMachine machine, String name, Optional<OwnerKey> key) {
        boolean held = key.flatMap(machine::nameHeldBy).filter(name::equals).isPresent();
        if (!pass.caller().may(AccessRole.LOCK, name) && !(held && pass.holds(machine, id(), key.get()))) {
            return KeyMatch.NOT_ALLOWED;
        }
        if (held) {
            return machine.isLeased(key.get()) ? KeyMatch.LEASED : KeyMatch.HELD;
        }
        return machine.isInUse(name) ? KeyMatch.OTHER_KEY : KeyMatch.FREE;
    }

    /**
     * Opens the session with its first request. Returns false, and responds to the request, if the session has ended or
     * has too many pending commands.
     */
    private boolean admit(LdlmResponder<?> responder) {
        if (pendingBytes > registry.sequencer().allowanceBytes()) {
            responder.unavailable(
                    "too many requests of this client wait for the disk; nothing was done. Try again later");
            return false;
        }
        openIfNew();
        if (state == State.ENDED) {
            responder.unavailable("the session has ended");
        }
        return state != State.ENDED;
    }

    private void openIfNew() {
        if (state == State.NEW) {
            state = State.OPEN;
            long id = registry.nextId();
            origin = Origin.unnumbered(id);
            registry.opened(this);
            pass.subscribe(id, this::onNotice);
            Command open = new Command.OpenSession(id, registry.kind(), 0, registry.nextSecret(), label, address);
            registry.loop().await(pass.submit(open), reply -> opened(id, reply), unknown -> endUnknown());
        }
    }

    private void opened(long id, Event.Reply reply) {
        openRejection = reply instanceof Event.Rejected rejected ? rejected : null;
        if (reply instanceof Event.SessionOpened) {
            log.started(id);
        } else if (state == State.OPEN) {
            // Let the next request retry, because other sessions may have ended by then.
            state = State.NEW;
            registry.closed(this);
            registry.gate().unsubscribe(id);
        }
    }

    private void onNotice(Event.Notice notice) {
        switch (notice) {
            case Event.Granted granted -> {
                LockAcquisition request = waiting.get(granted.key());
                if (request != null) {
                    request.granted(granted);
                }
            }
            case Event.Dismissed dismissed -> {
                LockAcquisition request = waiting.get(dismissed.key());
                if (request != null) {
                    request.dismissed(dismissed);
                }
            }
            // The protocol has no message for a lost lock. The client learns of the loss with its next renewal or
            // unlock.
            case Event.Lost lost when lost.reason() == LossReason.EXPIRED -> log.expired(id(), lost.name());
            case Event.Lost _, Event.SessionEnded _ -> {}
        }
    }

    /** Logs a request, and later its response. Costs nothing if requests are not logged. */
    private <T> LdlmResponder<T> logged(String kind, String name, LdlmResponder<T> responder) {
        if (!LdlmSessionLogger.logsRequests()) {
            return responder;
        }
        if (state == State.NEW) {
            // Open the session first, so that the log entry of its first request can contain the session id.
            openIfNew();
        }
        log.request(id(), kind, name);
        return log.response(id(), kind, responder);
    }

    private void logEnd() {
        if (!LdlmSessionLogger.logsSessions()) {
            return;
        }
        log.ended(id());
        if (!registry.locksOutliveSessions()) {
            long ended = id();
            CommandSequencer.deliver(
                    registry.sequencer().query(machine -> machine.claimCount(ended)),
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
            OwnerKey key,
            Function<Origin, Command> command,
            LdlmResponder<?> responder,
            Consumer<Event.Reply> onReply) {
        Consumer<Event.Reply> then = reply -> {
            if (!isDenied(reply, responder)) {
                onReply.accept(reply);
            }
        };
        submit(command.apply(origin), responder, reply -> {
            Event.Rejected rejection = openRejection;
            if (rejection == null || !(reply instanceof Event.Rejected)) {
                then.accept(reply);
                return;
            }
            Consumer<OptionalLong> asHolder = holder -> holder.ifPresentOrElse(
                    id -> submit(command.apply(Origin.unnumbered(id)), responder, then), () -> then.accept(rejection));
            registry.loop()
                    .await(
                            registry.sequencer().query(machine -> machine.keptSessionOf(key)),
                            asHolder,
                            failed -> then.accept(rejection));
        });
    }

    /** Responds to a call if the engine's reply is a denial for the caller's identity. */
    private static boolean isDenied(Event.Reply reply, LdlmResponder<?> responder) {
        if (reply instanceof Event.Rejected rejected && !rejected.denial().isEmpty()) {
            responder.denied(rejected);
            return true;
        }
        return false;
    }

    private void submit(Command command, LdlmResponder<?> responder, Consumer<Event.Reply> then) {
        CompletionStage<Event.Reply> reply = pass.submit(command);
        trackMemory(command, reply);
        registry.loop().await(reply, then, unknown -> outcomeUnknown(responder));
    }

    /** Counts the memory of a command until its reply, even if the client cancels its call before. */
    private void trackMemory(Command command, CompletionStage<?> reply) {
        if (!reply.toCompletableFuture().isDone()) {
            int bytes = CommandMemoryEstimator.of(command);
            pendingBytes += bytes;
            reply.whenComplete((result, failure) -> registry.loop().run(() -> pendingBytes -= bytes));
        }
    }

    private void outcomeUnknown(LdlmResponder<?> responder) {
        responder.unavailable("the server did not confirm the request: it was perhaps done. Its session ends");
        endUnknown();
    }

    /**
     * Ends the session after a request with an unknown outcome, so that a possible grant is released (S9). If the
     * server is configured to keep locks of ended sessions, the session continues.
     */
    private void endUnknown() {
        if (state == State.OPEN && !registry.locksOutliveSessions()) {
            List.copyOf(waiting.values()).forEach(request -> request.end(LockAcquisition.WaitEndReason.SESSION_ENDED));
            end(() -> {});
            disconnect.run();
        }
    }

    private final class AcquireCallback implements LockAcquisition.OutcomeListener {
        private final AcquireRequest requested;
        private final LdlmResponder<LockResponse> responder;
        private final long newestTokenBefore = newestToken;

        AcquireCallback(AcquireRequest requested, LdlmResponder<LockResponse> responder) {
            this.requested = requested;
            this.responder = responder;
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
                responder.unavailable("the session has ended");
            } else {
                newestToken = Math.max(newestToken, granted.token());
                responder.respond(LdlmResponses.locked(granted));
            }
        }

        @Override
        public void notGranted() {
            responder.respond(LdlmResponses.notLocked(
                    requested.name(), requested.queueing() ? LdlmResponses.WAIT_TIMED_OUT : null));
        }

        @Override
        public void refused(Event.Reply reply) {
            if (isDenied(openRejection == null ? reply : openRejection, responder)) {
                return;
            }
            Error error = reply instanceof Event.Granted
                    ? LdlmResponses.KEY_IN_USE
                    : LdlmResponses.toError(openRejection == null ? reply : openRejection);
            responder.respond(LdlmResponses.notLocked(requested.name(), error));
        }

        @Override
        public void ended(LockAcquisition.WaitEndReason ending) {
            responder.unavailable(
                    ending == LockAcquisition.WaitEndReason.SERVER_CLOSES
                            ? "the server is closing"
                            : "the session has ended");
        }

        @Override
        public void unknown() {
            outcomeUnknown(responder);
        }
    }
}
