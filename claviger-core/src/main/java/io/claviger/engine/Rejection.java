package io.claviger.engine;

/**
 * The reason why a command was refused. A refused command has changed nothing, but the replies that it acknowledged
 * stay acknowledged.
 */
public enum Rejection {
    /** The name is empty, longer than {@link EngineLimits#MAX_NAME_LENGTH}, or not well-formed Unicode. */
    INVALID_NAME,
    /** The capacity is not between 1 and {@link Integer#MAX_VALUE}. */
    INVALID_CAPACITY,
    /** The permits are not between 1 and the capacity. */
    INVALID_PERMITS,
    /** The lease or the minimum time is negative or longer than {@link EngineLimits#MAX_LEASE_NANOS}. */
    INVALID_LEASE,
    /**
     * The time to live of a session does not fit its kind or is out of range, or that of a record is negative or too
     * long.
     */
    INVALID_TIME_TO_LIVE,
    /** The session's label is longer than {@link EngineLimits#MAX_LABEL_LENGTH}, or not well-formed Unicode. */
    INVALID_LABEL,
    /** The name is in use with another capacity (S10). */
    CAPACITY_MISMATCH,
    /** The key is in use for another request, with another session, name, capacity or number of permits. */
    KEY_MISMATCH,
    /** The key was withdrawn before the request arrived (S9). */
    KEY_WITHDRAWN,
    /** The session does not exist, or has ended (S5). */
    UNKNOWN_SESSION,
    /** A session with this id exists, or the id is 0. */
    SESSION_EXISTS,
    /** The connection epoch is not the current one of the session, so the command has no effect (S4). */
    STALE_ATTACHMENT,
    /** The secret does not belong to the session. */
    WRONG_SECRET,
    /** The sequence number was acknowledged before, so its reply is deleted (S8). */
    SEQUENCE_FORGOTTEN,
    /**
     * The client must acknowledge replies first. Either the sequence number is more than
     * {@link EngineLimits#MAX_UNACKNOWLEDGED} above the acknowledged ones, or the names in the kept replies have
     * {@link EngineLimits#MAX_UNACKNOWLEDGED_CHARACTERS} characters.
     */
    SEQUENCE_TOO_FAR_AHEAD,
    /** The queue of the name has {@link EngineLimits#MAX_WAITERS_PER_NAME} waiters. */
    TOO_MANY_WAITERS,
    /** There are {@link EngineLimits#MAX_SESSIONS} sessions. */
    TOO_MANY_SESSIONS,
    /** The session has {@link EngineLimits#MAX_CLAIMS_PER_SESSION} grants and waiters. */
    TOO_MANY_CLAIMS,
    /** The sequence number is negative or not below {@link EngineLimits#MAX_NUMBER}. */
    INVALID_SEQUENCE,
    /** The actor is longer than {@link EngineLimits#MAX_ACTOR_LENGTH}, or not well-formed Unicode. */
    INVALID_ACTOR,
    /** The key of the record is empty, longer than {@link EngineLimits#MAX_RECORD_KEY_LENGTH}, or not well-formed Unicode. */
    INVALID_RECORD_KEY,
    /** The value is longer than {@link EngineLimits#MAX_VALUE_BYTES}. */
    VALUE_TOO_LONG,
    /**
     * There are {@link EngineLimits#MAX_RECORDS} records, or their size would exceed {@link EngineLimits#MAX_RECORD_BYTES} or a
     * lower limit of this engine.
     */
    TOO_MANY_RECORDS,
    /** The write has a guard, and the grant that it requires is not held or was revoked. */
    NOT_HOLDING,
    /** The data of clients takes all the memory that the engine may use; see {@link Command.LimitMemory}. */
    NO_MEMORY,
    /**
     * The server cannot store new data now, because its disk is full or too slow. Renewals and releases still work. The
     * engine itself never returns this reason.
     */
    NO_STORAGE
}
