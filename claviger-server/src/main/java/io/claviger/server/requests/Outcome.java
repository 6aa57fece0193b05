package io.claviger.server.requests;

import io.claviger.engine.Event;
import io.claviger.engine.LockView;
import io.claviger.engine.RecordView;
import io.claviger.wire.Response;
import java.util.Optional;

/** The result of a call. */
public sealed interface Outcome {

    /**
     * The request holds its lock.
     *
     * @param validNanos how long the client may rely on that, from the sending of its call (H4)
     */
    record Held(String name, long token, long validNanos) implements Outcome {}

    /**
     * The request has a place in the queue, and the client must repeat it.
     *
     * @param ready whether the next repetition gets the lock
     */
    record Queued(String name, boolean ready) implements Outcome {}

    /**
     * The lock is taken, and the request may not wait. Nothing stays behind.
     *
     * @param lock the state of the lock a moment later; empty if it has become free
     */
    record Busy(String name, Optional<LockView> lock) implements Outcome {}

    /** The engine has refused a command, or would have the request wait forever. */
    record Refused(Event.Reply reply) implements Outcome {}

    /** A record was read. */
    record Found(RecordView record) implements Outcome {}

    /** A poll for changes has its answer. */
    record Watched(Response.OfWatch answer) implements Outcome {}

    /** A record was written. */
    record Written(long version) implements Outcome {}

    /**
     * A record does not have the expected version.
     *
     * @param version its current version; 0 if it does not exist
     */
    record Mismatch(long version) implements Outcome {}

    /** The outcomes without data. */
    enum Plain implements Outcome {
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
        /** The id is in use with other terms. */
        OTHER_TERMS,
        /** The record does not exist. */
        NO_RECORD,
        /** The idempotency key is in use for another write. */
        OTHER_WRITE,
        /** The call cannot wait, because too many others do. The request is unchanged. */
        TOO_MANY_WAITING,
        /** The answer of a watch has waited too long for its turn. */
        NO_TURN,
        /** The engine gave no answer. The call has perhaps taken effect. */
        UNANSWERED
    }
}
