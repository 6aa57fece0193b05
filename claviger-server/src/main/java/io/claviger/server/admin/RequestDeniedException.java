package io.claviger.server.admin;

import io.claviger.engine.Event;
import io.claviger.server.access.Caller;
import io.claviger.server.gate.AuthorizationGate;
import io.claviger.server.gate.Operation;

/** Ends a request whose identity lacks a role, is at a limit, or uses the session of another. Nothing has changed. */
public final class RequestDeniedException extends RuntimeException {
    private static final long serialVersionUID = 1;

    private final transient Event.Rejected rejection;

    /** Creates the exception for a denial by the gate, which has recorded it. */
    public RequestDeniedException(Event.Rejected rejection) {
        super(rejection.denial(), null, false, false);
        this.rejection = rejection;
    }

    /** Throws the exception, and lets the gate record the denial, if the caller lacks the role for an operation. */
    static void throwUnlessAllowed(AuthorizationGate gate, Caller caller, Operation operation, String name) {
        if (!operation.isAllowed(caller, name)) {
            throw new RequestDeniedException(gate.notAllowed(caller, operation, name));
        }
    }

    public Event.Rejected rejection() {
        return rejection;
    }
}
