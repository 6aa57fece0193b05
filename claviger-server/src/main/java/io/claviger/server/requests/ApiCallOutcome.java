package io.claviger.server.requests;

import io.claviger.engine.Event;
import io.claviger.engine.LockView;
import io.claviger.engine.RecordView;
import io.claviger.wire.Response;
import java.util.Optional;

/** The outcome of a call of the HTTP API for locks and records. */
public sealed interface ApiCallOutcome {

    /**
     * The request holds its lock.
     *
     * @param validNanos how long the client may rely on that, from the sending of its call (H4)
     */
    record Held(String name, long token, long validNanos) implements ApiCallOutcome {}

    /**
     * The request has a position in the queue, and the client must repeat it.
     *
     * @param ready whether the next repetition gets the lock
     */
    record Queued(String name, boolean ready) implements ApiCallOutcome {}

    /**
     * The lock is taken, and the request may not wait. It leaves no state behind.
     *
     * @param lock the state of the lock a moment later; empty if it has become free
     */
    record Busy(String name, Optional<LockView> lock) implements ApiCallOutcome {}

    /** The engine has rejected a command, or the request would deadlock. */
    record Refused(Event.Reply reply) implements ApiCallOutcome {}

    /** A record was read. */
    record RecordFound(RecordView record) implements ApiCallOutcome {}

    /** A poll for changes has its response. */
    record PollResult(Response.OfWatch response) implements ApiCallOutcome {}

    /** A record was written. */
    record RecordWritten(long version) implements ApiCallOutcome {}

    /**
     * A record does not have the expected version.
     *
     * @param version its current version; 0 if it does not exist
     */
    record VersionMismatch(long version) implements ApiCallOutcome {}

    /** The outcomes without data. */
    enum Status implements ApiCallOutcome {
        /** The request was released or withdrawn, or the record was deleted. */
        DONE,
        /** The request has expired, or never existed. */
        LOST,
        /** An administrator has revoked the grant. */
        REVOKED,
        /** An earlier call has released or withdrawn the request. */
        RELEASED,
        /** The request waits, so it has nothing to renew. */
        NOT_HELD,
        /** The id is in use with other parameters. */
        OTHER_PARAMETERS,
        /** The record does not exist. */
        NO_RECORD,
        /** The idempotency key is in use for another write. */
        OTHER_WRITE,
        /** The call cannot wait, because too many others do. The request is unchanged. */
        TOO_MANY_WAITING,
        /** The response of a watch was queued for too long. */
        THROTTLED,
        /** The engine did not reply. The call has perhaps taken effect. */
        TIMED_OUT
    }
}
