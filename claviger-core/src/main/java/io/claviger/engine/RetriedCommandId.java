package io.claviger.engine;

import io.claviger.engine.Event.Reply;
import org.jspecify.annotations.Nullable;

/**
 * Identifies a command that a server does not apply, so that a retry still gets the reply of its first copy (S8, K4). It
 * keeps neither names nor values. It changes nothing, so its results need no format version.
 *
 * @param key the key of the session's claim that the command requests again; null if there is none
 */
public record RetriedCommandId(Origin origin, @Nullable OwnerKey key) {
    static RetriedCommandId of(MachineState state, Command command) {
        if (command instanceof Command.Acquire acquire) {
            SessionState session = state.sessions.find(acquire.origin().session());
            Claim known = session == null ? null : session.find(state, acquire.key());
            if (session != null && known != null && CommandApplier.isSameRequest(known, session, acquire)) {
                return new RetriedCommandId(acquire.origin(), acquire.key());
            }
        }
        return new RetriedCommandId(command.origin(), null);
    }

    /** Returns the reply from the state; null if no copy of the command has taken effect. */
    @Nullable
    Reply reply(MachineState state) {
        if (origin.sequence() <= 0 && key == null) {
            return null;
        }
        // Without the kept replies, it is unknown whether a copy has taken effect. These reasons indicate that to the
        // client.
        SessionState session = state.sessions.find(origin.session());
        if (session == null) {
            return ReplyFactory.rejected(origin.session(), Rejection.UNKNOWN_SESSION);
        }
        if (session.attachment != origin.attachment()) {
            return ReplyFactory.rejected(session.id, Rejection.STALE_ATTACHMENT);
        }
        if (origin.sequence() > 0 && session.replies != null) {
            if (origin.sequence() <= session.replies.floor()) {
                return ReplyFactory.rejected(session.id, Rejection.SEQUENCE_FORGOTTEN);
            }
            Reply known = session.replies.get(origin.sequence());
            if (known != null) {
                return ReplyFactory.forRetry(state, session, known);
            }
        }
        Claim claim = key == null ? null : session.find(state, key);
        return claim == null ? null : ReplyFactory.stateOf(claim);
    }
}
