package io.claviger.server.admin;

import io.claviger.engine.Event;

/** Ends a request whose identity lacks a role, is at a limit, or uses the session of another. Nothing has changed. */
public final class DeniedException extends RuntimeException {
    private static final long serialVersionUID = 1;

    private final transient Event.Rejected refusal;

    /** Creates the exception for a refusal of the gate, which has recorded it. */
    public DeniedException(Event.Rejected refusal) {
        super(refusal.denial(), null, false, false);
        this.refusal = refusal;
    }

    public Event.Rejected refusal() {
        return refusal;
    }
}
