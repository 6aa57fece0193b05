package io.claviger.engine;

/**
 * Observes the grants of an engine, for a history and for metrics. An observer is not a part of the state: it cannot
 * change a result, and snapshots do not contain it.
 *
 * <p>The engine calls it within {@link LockMachine#apply}. So an observer must be quick, and must not use the engine.
 */
public interface EngineObserver {
    /** Ignores everything. */
    EngineObserver NONE = new EngineObserver() {
        @Override
        public void granted(long waitedNanos) {}

        @Override
        public void ended(EndedGrant grant) {}

        @Override
        public void sessionExpired(String label, int claims) {}
    };

    /**
     * A lock was granted.
     *
     * @param waitedNanos how long the request waited in the queue; 0 if it was granted at once
     */
    void granted(long waitedNanos);

    /** A client does not hold a lock any more. */
    void ended(EndedGrant grant);

    /**
     * A session has ended because its client did not renew it.
     *
     * @param label the label of the session
     * @param claims the number of its grants and waiters, which end after this call
     */
    void sessionExpired(String label, int claims);

    /** A command is complete, with all that it has ended and granted. */
    default void applied() {}
}
