package io.claviger.engine;

import io.claviger.engine.Event.Granted;
import io.claviger.engine.Event.Reply;

/** Creates the replies that describe the state of a claim. */
final class ReplyFactory {
    private ReplyFactory() {}

    /**
     * Returns the reply to a retry. Since the first reply, a waiter may have got its lock, and a grant may have been
     * lost. The reply therefore describes the current state, so that no client relies on a grant that has ended.
     */
    static Reply forRetry(MachineState state, SessionState session, Reply known) {
        if (known instanceof Event.Queued queued) {
            Claim claim = session.find(state, queued.key());
            if (claim == null || !claim.lock.name.equals(queued.name())) {
                return new Event.NotHeld(session.id, queued.key());
            }
            return stateOf(claim);
        }
        if (known instanceof Granted granted) {
            return isInForce(state, granted.key(), granted.token())
                    ? known
                    : new Event.NotHeld(session.id, granted.key());
        }
        if (known instanceof Event.Renewed renewed) {
            return isInForce(state, renewed.key(), renewed.token())
                    ? known
                    : new Event.NotHeld(session.id, renewed.key());
        }
        return known;
    }

    private static boolean isInForce(MachineState state, OwnerKey key, long token) {
        Claim claim = state.claims.find(key);
        return claim != null && claim.number == token && !claim.isRevoked() && claim.hasSession();
    }

    /**
     * Returns the current state of a claim. A revoked grant counts as ended, so that no client starts to rely on it.
     */
    static Reply stateOf(Claim claim) {
        if (claim.isRevoked()) {
            return new Event.NotHeld(claim.session.id, claim.key());
        }
        return claim.holds() ? granted(claim) : new Event.Queued(claim.session.id, claim.key(), claim.lock.name);
    }

    static Granted granted(Claim claim) {
        return new Granted(
                claim.session.id, claim.key(), claim.lock.name, claim.permits, claim.number, claim.leaseNanos);
    }

    static Event.Rejected rejected(long session, Rejection reason) {
        return new Event.Rejected(session, reason);
    }
}
