package io.claviger.server.ldlm;

import io.claviger.backend.EngineErrorTranslator;
import io.claviger.engine.EngineLimits;
import io.claviger.engine.Event;
import io.claviger.engine.Rejection;
import io.claviger.protocol.ldlm.Error;
import io.claviger.protocol.ldlm.ErrorCode;
import io.claviger.protocol.ldlm.LockResponse;
import io.claviger.protocol.ldlm.UnlockResponse;
import org.jspecify.annotations.Nullable;

/**
 * Builds the responses for LDLM's clients, with exactly the error codes and texts of LDLM. Only responses for held
 * locks contain a key.
 */
final class LdlmResponses {
    static final Error NAME_EMPTY = error(ErrorCode.Unknown, "lock name cannot be empty");
    static final Error INVALID_LOCK_TIMEOUT = error(ErrorCode.Unknown, "lock timeout must be greater than 0");
    static final Error INVALID_WAIT_TIMEOUT = error(ErrorCode.Unknown, "wait timeout must be greater than 0");
    static final Error INVALID_SIZE = error(ErrorCode.InvalidLockSize, "lock size must be greater than 0");
    static final Error SIZE_MISMATCH = error(ErrorCode.LockSizeMismatch, "lock size mismatch");
    static final Error WAIT_TIMED_OUT = error(ErrorCode.LockWaitTimeout, "timeout waiting to acquire lock");
    static final Error NO_SUCH_LOCK = error(ErrorCode.LockDoesNotExist, "a lock by that name does not exist");
    static final Error INVALID_KEY = error(ErrorCode.InvalidLockKey, "invalid lock key");
    static final Error NOT_RENEWED =
            error(ErrorCode.LockDoesNotExistOrInvalidKey, "lock does not exist or invalid key");
    static final Error KEY_NOT_UUID = error(ErrorCode.Unknown, "a lock key must be a random UUID in lower case");
    static final Error KEY_IN_USE = error(ErrorCode.Unknown, "this lock key is in use; each request needs a new one");
    private static final Error NO_SESSION = error(ErrorCode.Unknown, "session does not exist");

    private LdlmResponses() {}

    static LockResponse locked(Event.Granted granted) {
        return LockResponse.newBuilder()
                .setLocked(true)
                .setName(granted.name())
                .setKey(granted.key().text())
                .setFencingToken(granted.token())
                .build();
    }

    static LockResponse renewed(String name, Event.Renewed renewed) {
        return LockResponse.newBuilder()
                .setLocked(true)
                .setName(name)
                .setKey(renewed.key().text())
                .setFencingToken(renewed.token())
                .build();
    }

    static LockResponse notLocked(String name, @Nullable Error error) {
        LockResponse.Builder response = LockResponse.newBuilder().setName(name);
        return error == null ? response.build() : response.setError(error).build();
    }

    static UnlockResponse unlocked(String name) {
        return UnlockResponse.newBuilder().setUnlocked(true).setName(name).build();
    }

    static UnlockResponse notUnlocked(String name, Error error) {
        return UnlockResponse.newBuilder().setName(name).setError(error).build();
    }

    /** Translates a rejection by the engine into an error of LDLM, with LDLM's own text if it has one. */
    static Error toError(Event.Reply reply) {
        if (!(reply instanceof Event.Rejected rejected)) {
            return error(
                    ErrorCode.Unknown,
                    "an unexpected response: " + reply.getClass().getSimpleName());
        }
        return switch (rejected.reason()) {
            case CAPACITY_MISMATCH -> SIZE_MISMATCH;
            case INVALID_CAPACITY, INVALID_PERMITS -> INVALID_SIZE;
            case UNKNOWN_SESSION -> NO_SESSION;
            case INVALID_NAME -> unknown("a lock name has at most " + EngineLimits.MAX_NAME_LENGTH + " characters");
            case TOO_MANY_WAITERS ->
                unknown("the lock has " + EngineLimits.MAX_WAITERS_PER_NAME + " waiters, the most allowed");
            case TOO_MANY_SESSIONS -> unknown("there are " + EngineLimits.MAX_SESSIONS + " sessions, the most allowed");
            case TOO_MANY_CLAIMS ->
                unknown("the session has " + EngineLimits.MAX_CLAIMS_PER_SESSION
                        + " locks and waiters, the most allowed");
            case NO_MEMORY, NO_STORAGE -> unknown(EngineErrorTranslator.describe(rejected.reason()));
            default -> unknown("the request was refused: " + describe(rejected.reason()));
        };
    }

    private static Error unknown(String message) {
        return error(ErrorCode.Unknown, message);
    }

    private static String describe(Rejection reason) {
        return reason.name().toLowerCase(java.util.Locale.ROOT).replace('_', ' ');
    }

    private static Error error(ErrorCode code, String message) {
        return Error.newBuilder().setCode(code).setMessage(message).build();
    }
}
