package io.claviger.server.sequencer;

import io.claviger.engine.Command;
import io.claviger.engine.Event;
import io.claviger.engine.LockMachine;
import io.claviger.engine.Rejection;
import io.claviger.server.limits.LogRateLimiter;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs a warning when the memory for clients is full, with the session that has the most locks and waiters. Not
 * thread-safe.
 */
public final class MemoryReport {
    private static final Logger log = LoggerFactory.getLogger(MemoryReport.class);

    private final LogRateLimiter full = new LogRateLimiter();

    /** Creates a report for one engine. */
    public MemoryReport() {}

    /** Returns the rejection of a command whose data does not fit into the memory, and logs it; null if the data fits. */
    public Event.@Nullable Reply refusal(Command command, LockMachine machine) {
        if (machine.hasRoomFor(command)) {
            return null;
        }
        long session = command instanceof Command.OpenSession open
                ? open.session()
                : command.origin().session();
        Event.Reply refusal = new Event.Rejected(session, Rejection.NO_MEMORY);
        look(refusal, machine);
        return refusal;
    }

    /** Logs a warning if the answer is a rejection for lack of memory, at most every 10 s. */
    public void look(Event reply, LockMachine machine) {
        if (reply instanceof Event.Rejected rejected && rejected.reason() == Rejection.NO_MEMORY && full.isDue()) {
            log.warn(
                    "The memory for clients is full, so new requests are refused: {} locks and waiters, {} sessions, {} records. {}",
                    machine.claimCount(),
                    machine.sessionCount(),
                    machine.recordCount(),
                    machine.sessionWithMostClaims()
                            .map(most -> "The client with the most locks and waiters is " + most.label() + ", with "
                                    + most.claims())
                            .orElse(""));
        }
    }
}
