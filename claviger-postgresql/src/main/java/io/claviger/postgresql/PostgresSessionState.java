package io.claviger.postgresql;

import io.claviger.client.Connector.Ending;

/**
 * The state of a client's session that outlasts its connections. Thread-safe.
 *
 * <p>No failure ends a running client (P9), because the database, the schema, its rows and the rights are all missing for a while during a
 * restore. Requests that fail on every connection end only their session.
 */
final class PostgresSessionState {
    private final SlowLinkWarning slowLinkWarning = new SlowLinkWarning();
    private boolean running;
    private long session;
    private long ttlNanos;
    private long lastCommitted;
    private boolean failing;
    private long failingSinceNanos;

    PostgresSessionState(boolean lazy) {
        this.running = lazy;
    }

    SlowLinkWarning slowLinkWarning() {
        return slowLinkWarning;
    }

    synchronized void opened(long id, long nanos) {
        running = true;
        session = id;
        ttlNanos = nanos;
        lastCommitted = 0;
        failing = false;
    }

    /** Records that requests have succeeded. The number is that of the last command; 0 for a query. */
    synchronized void recordSuccess(long id, long sequence) {
        if (id == session) {
            lastCommitted = Math.max(lastCommitted, sequence);
            failing = false;
        }
    }

    /** Returns the number of the last command that the database has committed in a session; 0 = unknown. */
    synchronized long lastCommitted(long id) {
        return id == session ? lastCommitted : 0;
    }

    /** Records that the database has refused requests. Returns whether it has done so for a whole time to live. */
    synchronized boolean recordRefusal() {
        if (!failing) {
            failing = true;
            failingSinceNanos = System.nanoTime();
        }
        return System.nanoTime() - failingSinceNanos >= ttlNanos;
    }

    /** Returns the ending to report. Only a caller that is opening the client gets a refusal. */
    synchronized Ending toReport(Ending ending) {
        return running ? ending.retryable() : ending;
    }
}
