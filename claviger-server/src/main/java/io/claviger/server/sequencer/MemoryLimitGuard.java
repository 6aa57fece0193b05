package io.claviger.server.sequencer;

import io.claviger.backend.EngineErrorTranslator;
import io.claviger.engine.ClientHoldingsView;
import io.claviger.engine.Command;
import io.claviger.engine.Event;
import io.claviger.engine.LockMachine;
import io.claviger.engine.Rejection;
import io.claviger.server.limits.LogRateLimiter;
import io.claviger.wire.RecordLimit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Rejects commands when the memory for clients is full, and logs a warning with the session that has the most locks and
 * waiters. Not thread-safe.
 */
public final class MemoryLimitGuard {
    private static final Logger log = LoggerFactory.getLogger(MemoryLimitGuard.class);

    private final LogRateLimiter fullWarning = new LogRateLimiter();

    /** Creates a guard for one engine. */
    public MemoryLimitGuard() {}

    /** Returns the rejection of a command whose data does not fit into the memory, and logs it; null if the data fits. */
    public Event.@Nullable Reply rejection(Command command, LockMachine machine) {
        if (machine.hasRoomFor(command)) {
            return null;
        }
        long session = command instanceof Command.OpenSession open
                ? open.session()
                : command.origin().session();
        Event.Reply rejection = new Event.Rejected(session, Rejection.NO_MEMORY);
        warnIfOutOfMemory(rejection, machine);
        return rejection;
    }

    /**
     * Returns the reply to an applied command. If the engine has refused a write for lack of room, the reply gets the
     * limit as its detail. The engine cannot name it, because its replies are stored.
     */
    public static Event.Reply withLimit(Event.Reply reply, Command command, LockMachine machine) {
        if (!(reply instanceof Event.Rejected rejected
                && rejected.reason() == Rejection.TOO_MANY_RECORDS
                && command instanceof Command.PutRecord put)) {
            return reply;
        }
        ClientHoldingsView holdings = machine.holdings();
        // A retry gets its stored reply, although there may be room now.
        boolean lacksMemory = ClientHoldingsView.recordBytes(put) > holdings.freeBytes();
        return rejected.withDetail(RecordLimit.exceededBy(put, holdings)
                .map(limit -> limit.reached() + ". " + limit.kind().remedy())
                .orElse(lacksMemory ? EngineErrorTranslator.describe(Rejection.NO_MEMORY) : ""));
    }

    /** Logs a warning if the reply is a rejection for lack of memory, at most every 10 s. */
    public void warnIfOutOfMemory(Event reply, LockMachine machine) {
        if (reply instanceof Event.Rejected rejected
                && rejected.reason() == Rejection.NO_MEMORY
                && fullWarning.isDue()) {
            log.warn(
                    "The memory for clients is full, so new requests are refused: {} locks and waiters, {} sessions, {} records. {}",
                    machine.claimCount(),
                    machine.sessionCount(),
                    machine.recordCount(),
                    machine.sessionWithMostClaims()
                            .map(largest -> "The client with the most locks and waiters is " + largest.label()
                                    + ", with " + largest.claims())
                            .orElse(""));
        }
    }
}
