package io.claviger.server.sequencer;

import io.claviger.engine.Event;
import io.claviger.engine.LockMachine;
import io.claviger.engine.Rejection;
import io.claviger.engine.SessionView;
import io.claviger.server.security.RareMessage;
import java.util.Comparator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs a warning when the memory for clients is full, with the session that has the most locks and waiters. Not
 * thread-safe.
 */
public final class MemoryReport {
    private static final Logger log = LoggerFactory.getLogger(MemoryReport.class);

    private final RareMessage full = new RareMessage();

    /** Creates a report for one engine. */
    public MemoryReport() {}

    /** Logs a warning if the answer is a rejection for lack of memory, at most every 10 s. */
    public void look(Event reply, LockMachine machine) {
        if (reply instanceof Event.Rejected rejected && rejected.reason() == Rejection.NO_MEMORY && full.isDue()) {
            log.warn(
                    "The memory for clients is full, so new requests are refused: {} locks and waiters, {} sessions, {} records. {}",
                    machine.claimCount(),
                    machine.sessionCount(),
                    machine.recordCount(),
                    machine.sessions().stream()
                            .max(Comparator.comparingInt(SessionView::claims))
                            .map(most -> "The client with the most locks and waiters is " + most.label() + ", with "
                                    + most.claims())
                            .orElse(""));
        }
    }
}
