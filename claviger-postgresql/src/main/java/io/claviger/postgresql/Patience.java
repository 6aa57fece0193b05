package io.claviger.postgresql;

import io.claviger.client.Connector.Ending;
import java.util.Optional;

/**
 * Decides which failures end a client. A caller that is opening the client gets a refusal at once. A running client keeps trying, because
 * the database, the schema and the rights are all missing for a while during a restore. Thread-safe.
 */
final class Patience {
    private volatile boolean running;
    private volatile Optional<Ending> fatal = Optional.empty();

    Patience(boolean lazy) {
        this.running = lazy;
    }

    void sessionOpened() {
        running = true;
    }

    /** Returns the failure of a command that every new connection would send again. Then the client must not reconnect. */
    Optional<Ending> fatal() {
        return fatal;
    }

    /** Returns the ending to report to the client. */
    Ending judge(Ending ending, boolean repeats) {
        if (repeats) {
            fatal = Optional.of(ending);
        }
        return running && !repeats ? new Ending(false, ending.message(), ending.reason(), ending.full()) : ending;
    }
}
