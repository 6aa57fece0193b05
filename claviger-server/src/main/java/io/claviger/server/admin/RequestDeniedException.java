package io.claviger.server.admin;

import io.claviger.engine.Event;

/** Ends a request whose identity lacks a role, is at a limit, or uses the session of another. Nothing has changed. */
public final class RequestDeniedException extends RuntimeException {
    private static final long serialVersionUID = 1;

    private final transient Event.Rejected rejection;

    /** Creates the exception for a denial by the gate, which has recorded it. */
    public RequestDeniedException(Event.Rejected rejection) {
        super(rejection.denial(), null, false, false);
        this.rejection = rejection;
    }

    public Event.Rejected rejection() {
        return rejection;
    }
}
