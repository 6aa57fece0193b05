package io.claviger.server.requests;

import io.claviger.engine.ClaimLookupResult;
import io.claviger.engine.LockMachine;
import io.claviger.engine.LockView.ClaimView;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The state of a request, as the engine has it. The server keeps no other state, so a restart or a failure between two
 * commands loses nothing.
 *
 * @param found the claim of the request; null if it has none
 * @param hasWaitingSession whether the session of the waiter is live
 */
record LockRequestState(Stage stage, @Nullable ClaimLookupResult found, boolean hasWaitingSession) {

    /** The stages of a request, in their order. */
    enum Stage {
        /** The request is new, or nothing is left of it. */
        NONE,
        QUEUED,
        /** The waiter was granted, and its client has not collected the grant. */
        READY,
        /** An administrator has revoked the grant before its client collected it. */
        READY_REVOKED,
        /** The grant has left the session of the waiter, and its adoption was interrupted. */
        PARKED,
        HELD,
        REVOKED,
        /** The grant has ended, and only its minimum hold time is still running. */
        ENDED
    }

    static LockRequestState read(LockMachine machine, LockRequestKeys keys) {
        ClaimLookupResult claim = machine.claim(keys.grant())
                .or(() -> machine.claim(keys.waiter()))
                .or(() -> machine.claim(keys.ticket()))
                .orElse(null);
        Stage stage = claim == null ? Stage.NONE : stage(claim.view(), keys);
        return new LockRequestState(stage, claim, machine.hasSession(keys.waiting()));
    }

    private static Stage stage(ClaimView claim, LockRequestKeys keys) {
        if (claim.kept()) {
            return Stage.ENDED;
        }
        if (claim.parked()) {
            return Stage.PARKED;
        }
        if (claim.key().equals(keys.grant())) {
            return claim.revoked() ? Stage.REVOKED : Stage.HELD;
        }
        if (claim.token() == 0) {
            return Stage.QUEUED;
        }
        return claim.revoked() ? Stage.READY_REVOKED : Stage.READY;
    }

    /** Returns whether a session of the request was opened for other parameters. */
    static boolean hasOtherParameters(LockMachine machine, LockRequestKeys keys, LockRequestKeys.Secrets secrets) {
        return (machine.hasSession(keys.holding()) && !machine.hasSession(keys.holding(), secrets.holding()))
                || (machine.hasSession(keys.waiting()) && !machine.hasSession(keys.waiting(), secrets.waiting()));
    }

    /** Returns the claim. Every stage but {@link Stage#NONE} has one. */
    ClaimLookupResult claim() {
        return Objects.requireNonNull(found);
    }

    /** Returns the session whose notices concern the request now; empty if there is none. */
    Optional<Long> session() {
        return Optional.ofNullable(found).map(claim -> claim.view().session()).filter(id -> id != 0);
    }
}
