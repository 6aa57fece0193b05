package io.claviger.server.gate;

import io.claviger.engine.ActorNameQualifier;
import io.claviger.engine.ClientHoldingsView;
import io.claviger.engine.Command;
import io.claviger.engine.EngineLimits;
import io.claviger.engine.Event;
import io.claviger.engine.LockMachine;
import io.claviger.engine.OwnerKey;
import io.claviger.server.access.AccessRole;
import io.claviger.server.access.Caller;
import io.claviger.server.access.Identity;
import io.claviger.server.history.LockEventHistory;
import io.claviger.server.limits.MemoryPlan;
import io.claviger.server.sequencer.CommandAdmissionCheck;
import io.claviger.server.sequencer.CommandSequencer;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Passes the commands of all fronts to the sequencer, if their callers have the roles and are within their limits (S14).
 * The check comes before the log, so a replay never depends on the access file. Thread-safe; never blocks.
 *
 * <p>A front checks a query with {@link #denial}, and filters a listing with the methods of {@link Caller}.
 */
public final class AuthorizationGate {
    /** How long a shortage is reported after an identity has exceeded its share. */
    private static final long SHORTAGE_NANOS = 60_000_000_000L;

    private final CommandSequencer sequencer;
    private final DenialAuditLog audit;
    private final WatchRegistry watches;
    private final Map<String, IdentityQuota> quotas = new ConcurrentHashMap<>();

    /** The sessions of named callers that have a client now. */
    private final Map<Long, Subscriber> subscribers = new ConcurrentHashMap<>();

    private volatile long shortageEndNanos = System.nanoTime();

    private record Subscriber(Caller caller, Consumer<Event.Notice> observer) {}

    /**
     * Creates the gate of a sequencer.
     *
     * @param history records denials
     */
    public AuthorizationGate(CommandSequencer sequencer, LockEventHistory history) {
        this(sequencer, history, MemoryPlan.OF_PROCESS);
    }

    /** Creates a gate whose watches have their part of a memory plan. */
    public AuthorizationGate(CommandSequencer sequencer, LockEventHistory history, MemoryPlan memory) {
        this.sequencer = sequencer;
        this.audit = new DenialAuditLog(history, System::nanoTime);
        this.watches = new WatchRegistry(sequencer, audit, memory);
    }

    /** Returns the watches of all fronts. */
    public WatchRegistry watches() {
        return watches;
    }

    /** Returns the sequencer, for queries and for its limits. A front must not submit commands to it. */
    public CommandSequencer sequencer() {
        return sequencer;
    }

    /** Returns whether an identity has exceeded its share within the last minute (A6). */
    public boolean isShareFull() {
        return System.nanoTime() - shortageEndNanos < 0;
    }

    /**
     * Returns the submitter for the commands of one caller. A connection keeps it, so that a command allocates nothing
     * here.
     */
    public CommandSubmitter submitterFor(Caller caller) {
        return new CommandSubmitter(caller);
    }

    /** Submits a single command; see {@link CommandSubmitter#submit}. */
    public CompletionStage<Event.Reply> submit(Caller caller, Command command) {
        return submitterFor(caller).submit(command);
    }

    /** Writes an entry that changes nothing, for a health check. Completes if the server can confirm a change now. */
    public CompletionStage<Event.Reply> confirmChange() {
        return sequencer.confirmChange();
    }

    /**
     * Checks a request that is not a command. A denial is recorded in the log and the history.
     *
     * @return the denial as a message for the client; empty if the request is allowed
     */
    public Optional<String> denial(Caller caller, Operation operation, String name) {
        return operation.isAllowed(caller, name)
                ? Optional.empty()
                : Optional.of(notAllowed(caller, operation, name).denial());
    }

    /** Records that a caller lacks a role, and returns the denial. */
    public Event.Rejected notAllowed(Caller caller, Operation operation, String name) {
        return notAllowed(caller, operation.denial(caller, name));
    }

    /** Records that a caller has used the session of another identity, and returns the denial (A2). */
    public Event.Rejected denyOtherSession(Caller caller) {
        return notAllowed(caller, CommandPermissionChecker.otherSessionDenial(caller));
    }

    private Event.Rejected notAllowed(Caller caller, String denial) {
        audit.recordDenial(caller, denial);
        return Event.Rejected.notAllowed(0, denial);
    }

    /** Stops the notices of a session. Does not end the session. */
    public void unsubscribe(long session) {
        subscribers.remove(session);
        sequencer.unsubscribe(session);
    }

    /** Withdraws the waiters that have lost their role. Must be called after each change of the access file (A3), on the engine's thread. */
    public void rulesChanged() {
        watches.rulesChanged();
        // Requests that the previous file allowed may still wait for the disk.
        confirmChange()
                .thenCompose(applied -> sequencer.query(machine -> {
                    machine.holdings().clearPrefixSums();
                    return List.copyOf(subscribers.keySet());
                }))
                .thenAccept(sessions -> dismissWaiters(sessions));
    }

    private void dismissWaiters(List<Long> sessions) {
        sequencer
                .query(machine -> sessions.stream()
                        .flatMap(session -> forbiddenWaiters(session, machine.holdings()).stream())
                        .toList())
                .thenAccept(waiters -> waiters.forEach(this::dismiss));
    }

    private List<ClientHoldingsView.Waiter> forbiddenWaiters(long session, ClientHoldingsView holdings) {
        Subscriber subscriber = subscribers.get(session);
        return subscriber == null || subscriber.caller.mayAll(AccessRole.LOCK)
                ? List.of()
                : holdings.waiters(session).stream()
                        .filter(waiter -> !subscriber.caller.may(AccessRole.LOCK, waiter.name()))
                        .toList();
    }

    private void dismiss(ClientHoldingsView.Waiter waiter) {
        sequencer.submit(waiter.withdrawal()).thenAccept(reply -> {
            Subscriber subscriber = subscribers.get(reply.session());
            // If the lock was granted first, the grant stays (A4).
            if (reply instanceof Event.Withdrawn withdrawn && subscriber != null) {
                String denial = notAllowed(subscriber.caller, Operation.LOCK, waiter.name())
                        .denial();
                subscriber.observer.accept(new Event.Dismissed(withdrawn.session(), withdrawn.key(), denial));
            }
        });
    }

    /** Submits the commands of one caller. Thread-safe. */
    public final class CommandSubmitter implements Function<Command, CompletionStage<Event.Reply>> {
        private final Caller caller;
        private final CommandAdmissionCheck roleCheck = this::checkRoles;

        private CommandSubmitter(Caller caller) {
            this.caller = caller;
        }

        /** Returns the caller. */
        public Caller caller() {
            return caller;
        }

        /**
         * Applies a command as {@link CommandSequencer#submit} does. A denial is an {@link Event.Rejected} with a
         * {@code denial}. A new session gets the caller's identity, and a deadlock names only what the caller may see.
         */
        public CompletionStage<Event.Reply> submit(Command command) {
            CompletionStage<Event.Reply> reply = caller.isNamed()
                            && (FairShareLimiter.appliesTo(command)
                                    || !caller.identity().limits().equals(Identity.Limits.NONE))
                    ? submitWithinLimits(owned(command))
                    : submitBeyondLimits(command);
            boolean mayDeadlock = command instanceof Command.Acquire acquire
                    && !acquire.actor().isEmpty();
            return mayDeadlock ? reply.thenApply(this::visible) : reply;
        }

        /**
         * Applies a command that moves or frees what the caller has, so that only its roles count (A5). It must not be
         * an {@link Command.Acquire}.
         */
        public CompletionStage<Event.Reply> submitBeyondLimits(Command command) {
            return caller.isRestricted() ? sequencer.submit(owned(command), roleCheck) : sequencer.submit(command);
        }

        /** Returns and records the denial that a command would get for lack of a role. Must be called in a query. */
        public Optional<Event.Rejected> denial(Command command, LockMachine machine) {
            return Optional.ofNullable(checkRoles(command, machine));
        }

        /** Does the same as {@link #submit}. */
        @Override
        public CompletionStage<Event.Reply> apply(Command command) {
            return submit(command);
        }

        /** Adds a session of the caller, as {@link CommandSequencer#subscribe} does. It also gets {@link Event.Dismissed}. */
        public void subscribe(long session, Consumer<Event.Notice> observer) {
            sequencer.subscribe(session, observer);
            if (caller.isNamed()) {
                subscribers.put(session, new Subscriber(caller, observer));
            } else {
                subscribers.remove(session);
            }
        }

        /** Withdraws the waiters of a resumed session that have lost their role while it had no connection. */
        public void resumed(long session) {
            if (!caller.mayAll(AccessRole.LOCK)) {
                dismissWaiters(List.of(session));
            }
        }

        /**
         * Returns whether a key holds a grant of the caller's session or identity, which it may renew and release
         * without a role (A4). Must be called in a query.
         */
        public boolean holds(LockMachine machine, long session, OwnerKey key) {
            return CommandPermissionChecker.isOwn(
                    caller, session, machine.holdings().sessionOf(key), machine.holdings());
        }

        /** Returns a command whose session or actor has the caller's identity (A2, A8). */
        private Command owned(Command command) {
            if (command instanceof Command.Acquire acquire && isOwnActor(acquire.actor())) {
                return new Command.Acquire(
                        acquire.origin(),
                        acquire.name(),
                        acquire.key(),
                        acquire.permits(),
                        acquire.capacity(),
                        acquire.leaseNanos(),
                        acquire.waiting(),
                        acquire.renewing(),
                        ActorNameQualifier.qualify(caller.name(), acquire.actor()),
                        acquire.minimumNanos());
            }
            if (command instanceof Command.Adopt adopt && isOwnActor(adopt.actor())) {
                return new Command.Adopt(
                        adopt.origin(),
                        adopt.ticket(),
                        adopt.key(),
                        adopt.leaseNanos(),
                        adopt.renewing(),
                        ActorNameQualifier.qualify(caller.name(), adopt.actor()));
            }
            return command instanceof Command.OpenSession open ? ownSession(open) : command;
        }

        /** The shared password has the actors of a server without an access file. */
        private boolean isOwnActor(String actor) {
            return !actor.isEmpty() && !caller.address().isEmpty();
        }

        private Command ownSession(Command.OpenSession open) {
            // An invalid label stays invalid, although the identity's prefix would cut it.
            boolean valid = open.label().length() <= EngineLimits.MAX_LABEL_LENGTH;
            return new Command.OpenSession(
                    open.session(),
                    open.kind(),
                    open.ttlNanos(),
                    open.secret(),
                    valid ? caller.label(open.label()) : open.label(),
                    caller.address().isEmpty() ? open.address() : caller.address());
        }

        private CompletionStage<Event.Reply> submitWithinLimits(Command command) {
            IdentityQuota quota = quotas.computeIfAbsent(
                    caller.name(),
                    name -> new IdentityQuota(() -> shortageEndNanos = System.nanoTime() + SHORTAGE_NANOS));
            IdentityQuota.Reservation reservation = quota.new Reservation();
            CompletionStage<Event.Reply> reply = sequencer.submit(command, (same, machine) -> {
                Event.Rejected rejection = checkRoles(command, machine);
                String denial = rejection == null ? reservation.reserve(caller, command, machine.holdings()) : null;
                return denial == null
                        ? rejection
                        : recorded(Event.Rejected.atLimit(sessionOf(command), denial), command, machine);
            });
            // The front sees the reply only afterwards, so its next command does not count this one twice.
            return reply.whenComplete((event, failure) -> reservation.end());
        }

        private Event.@Nullable Rejected checkRoles(Command command, LockMachine machine) {
            String denial = CommandPermissionChecker.denial(caller, command, machine.holdings());
            if (denial == null) {
                return null;
            }
            Event.Rejected rejection = Event.Rejected.notAllowed(sessionOf(command), denial);
            return CommandPermissionChecker.isExpectedOfJob(caller, command)
                    ? rejection
                    : recorded(rejection, command, machine);
        }

        /** A retry of a command that has taken effect gets its reply, and is not a denial. */
        private Event.Rejected recorded(Event.Rejected rejection, Command command, LockMachine machine) {
            if (machine.replyTo(machine.asRetry(command)).isEmpty()) {
                audit.recordDenial(caller, rejection.denial());
            }
            return rejection;
        }

        /**
         * Hides the names of a deadlock that the caller may not see. A front with numbered commands calls this for each
         * reply, because any command gets the stored reply of its number.
         */
        public Event.Reply visible(Event.Reply reply) {
            return reply instanceof Event.Deadlock deadlock
                    ? new Event.Deadlock(deadlock.session(), deadlock.key(), caller.visible(deadlock.cycle()))
                    : reply;
        }
    }

    private static long sessionOf(Command command) {
        if (command instanceof Command.OpenSession open) {
            return open.session();
        }
        return command instanceof Command.AttachSession attach
                ? attach.session()
                : command.origin().session();
    }
}
