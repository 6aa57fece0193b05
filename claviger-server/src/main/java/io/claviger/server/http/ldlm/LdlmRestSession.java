package io.claviger.server.http.ldlm;

import io.claviger.server.access.Caller;
import io.claviger.server.ldlm.LdlmSession;

/** A session of the REST API. It expires when it is idle, but not while one of its requests is pending. Thread-safe. */
final class LdlmRestSession {
    private final String id;
    private final Caller owner;
    private final LdlmSession ldlm;
    private final long idleNanos;
    private int running;
    private long lastUseNanos;
    private boolean ended;

    LdlmRestSession(String id, Caller owner, LdlmSession ldlm, long idleNanos, long nowNanos) {
        this.id = id;
        this.owner = owner;
        this.ldlm = ldlm;
        this.idleNanos = idleNanos;
        this.lastUseNanos = nowNanos;
    }

    /** Returns the secret id, which the client sends in a cookie. */
    String id() {
        return id;
    }

    String identity() {
        return owner.name();
    }

    /** Returns whether a caller has the identity that opened this session. */
    boolean belongsTo(Caller caller) {
        return owner.isSameAs(caller);
    }

    /** Returns the session of LDLM. Only the engine's thread may use it. */
    LdlmSession ldlm() {
        return ldlm;
    }

    /** Begins a request. Returns false if the session has ended; otherwise {@link #finish} must follow. */
    synchronized boolean begin() {
        if (!ended) {
            running++;
        }
        return !ended;
    }

    /** Finishes a request and restarts the idle time. */
    synchronized void finish(long nowNanos) {
        running--;
        lastUseNanos = nowNanos;
    }

    /**
     * Ends the session if it has been idle for too long. Returns false if the session continues or had already ended.
     */
    synchronized boolean endIfExpired(long nowNanos) {
        return running == 0 && nowNanos - lastUseNanos >= idleNanos && end();
    }

    /**
     * Ends the session if none of its requests is pending. Returns false if the session continues or had already ended.
     */
    synchronized boolean endIfUnused() {
        return running == 0 && end();
    }

    /** Ends the session, so that later requests fail. Returns false if it had already ended. */
    synchronized boolean end() {
        boolean first = !ended;
        ended = true;
        return first;
    }

    synchronized boolean isEnded() {
        return ended;
    }
}
