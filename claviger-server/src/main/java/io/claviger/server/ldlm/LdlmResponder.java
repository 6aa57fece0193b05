package io.claviger.server.ldlm;

import io.claviger.engine.Event;

/**
 * Delivers the response to an LDLM call. Exactly one of these methods is called, and only once, on the engine's thread.
 */
public interface LdlmResponder<T> {

    /** Sends LDLM's response, which may be an error. */
    void respond(T response);

    /**
     * Reports that there is no response, because the server or the session is ending, or because the engine does not
     * reply. The text is a human-readable reason.
     */
    void unavailable(String why);

    /** Reports that the caller lacks a role or has reached a limit. Nothing was done. */
    default void denied(Event.Rejected rejection) {
        unavailable(rejection.denial());
    }
}
