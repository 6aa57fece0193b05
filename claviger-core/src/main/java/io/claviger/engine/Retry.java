package io.claviger.engine;

import io.claviger.engine.Event.Reply;
import org.jspecify.annotations.Nullable;

/**
 * Identifies a command that a server does not apply, so that a retry still gets the reply of its first copy (S8, K4). It
 * keeps neither names nor values. It changes nothing, so its results need no format version.
 *
 * @param key the key of the session's claim that the command requests again; null if there is none
 */
public record Retry(Origin origin, @Nullable OwnerKey key) {
    static Retry of(MachineState state, Command command) {
        if (command instanceof Command.Acquire acquire) {
            SessionState session = state.sessions.find(acquire.origin().session());
            Claim known = session == null ? null : session.find(state, acquire.key());
            if (session != null && known != null && Step.isSameRequest(known, session, acquire)) {
                return new Retry(acquire.origin(), acquire.key());
            }
        }
        return new Retry(command.origin(), null);
    }

    /** Returns the reply from the state; null if no copy of the command has taken effect. */
    @Nullable
    Reply reply(MachineState state) {
        if (origin.sequence() <= 0 && key == null) {
            return null;
        }
        // Without the kept replies, it is unknown whether a copy has taken effect. These reasons tell the client so.
        SessionState session = state.sessions.find(origin.session());
        if (session == null) {
            return Answers.rejected(origin.session(), Rejection.UNKNOWN_SESSION);
        }
        if (session.attachment != origin.attachment()) {
            return Answers.rejected(session.id, Rejection.STALE_ATTACHMENT);
        }
        if (origin.sequence() > 0 && session.replies != null) {
            if (origin.sequence() <= session.replies.floor()) {
                return Answers.rejected(session.id, Rejection.SEQUENCE_FORGOTTEN);
            }
            Reply known = session.replies.get(origin.sequence());
            if (known != null) {
                return Answers.repeated(state, session, known);
            }
        }
        Claim claim = key == null ? null : session.find(state, key);
        return claim == null ? null : Answers.stateOf(claim);
    }
}
