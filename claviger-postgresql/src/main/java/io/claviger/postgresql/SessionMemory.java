package io.claviger.postgresql;

import io.claviger.client.Connector.Ending;

/**
 * The knowledge about a client's session that outlasts its connections. Thread-safe.
 *
 * <p>No failure ends a running client (P9), because the database, the schema, its rows and the rights are all missing for a while during a
 * restore. Requests that fail on every connection end only their session.
 */
final class SessionMemory {
    private boolean running;
    private long session;
    private long ttlNanos;
    private long answered;
    private boolean failing;
    private long failingSinceNanos;

    SessionMemory(boolean lazy) {
        this.running = lazy;
    }

    synchronized void opened(long id, long nanos) {
        running = true;
        session = id;
        ttlNanos = nanos;
        answered = 0;
        failing = false;
    }

    /** Notes that requests were answered. The number is that of the last command; 0 for a query. */
    synchronized void answered(long id, long sequence) {
        if (id == session) {
            answered = Math.max(answered, sequence);
            failing = false;
        }
    }

    /** Returns the number of the last command that the database has committed in a session; 0 = unknown. */
    synchronized long lastAnswered(long id) {
        return id == session ? answered : 0;
    }

    /** Notes that the database has refused requests. Returns whether it has done so for a whole time to live. */
    synchronized boolean refused() {
        if (!failing) {
            failing = true;
            failingSinceNanos = System.nanoTime();
        }
        return System.nanoTime() - failingSinceNanos >= ttlNanos;
    }

    /** Returns the ending to report. Only a caller that is opening the client gets a refusal. */
    synchronized Ending judge(Ending ending) {
        return running ? ending.retryable() : ending;
    }
}
