package io.claviger.server.ldlm;

import io.claviger.engine.Event;

/** Receives the answer to a call. Exactly one of these methods is called, and only once, on the engine's thread. */
public interface LdlmReply<T> {

    /** Sends LDLM's answer, which may be an error. */
    void answer(T response);

    /**
     * Reports that there is no answer, because the server or the session is ending, or because the engine does not
     * answer. The text is for people.
     */
    void unavailable(String why);

    /** Reports that the caller lacks a role or has reached a limit. Nothing was done. */
    default void denied(Event.Rejected refusal) {
        unavailable(refusal.denial());
    }
}
