package io.claviger.wire;

/**
 * Something that happened on a server, as its history shows it.
 *
 * @param number grows with each event, also over a restart of the server
 * @param timeMillis the wall clock in milliseconds since 1970
 * @param lock the name of the lock; empty if the event is not about a lock
 * @param client the label of the client, or the name of the node that started or was elected; empty if there is none
 * @param token the fencing token of the grant that ended; 0 if none did
 * @param heldMillis how long the client held the lock; {@link #NONE} if no grant ended
 * @param exitStatus how the command under the lock ended; {@link #NONE} if the client did not report it
 * @param detail the reason, or further facts, as a part of a sentence; empty if there are none
 */
public record HistoryEvent(
        long number,
        long timeMillis,
        Kind kind,
        String lock,
        String client,
        long token,
        long heldMillis,
        int exitStatus,
        String detail) {
    /** Stands for a number that is not known. */
    public static final int NONE = -1;

    /** The start of the detail of an {@link Kind#ELECTED} event that records a change of the cluster's members. */
    public static final String MEMBERS_CHANGED = ProtocolTexts.MEMBERS_CHANGED;

    /** The kinds of events. New ones are added at the end. */
    public enum Kind {
        /** A command of {@code claviger run} has ended, and the lock was released. */
        FINISHED,
        /** A client released a lock. */
        RELEASED,
        /** A client lost a lock that it had not released. */
        LOST,
        /** A grant has ended because an administrator revoked it. */
        UNLOCKED,
        /** A client was refused. */
        REFUSED,
        /** A session has expired because its client sent no heartbeat. */
        DISCONNECTED,
        /** The server has started. */
        STARTED,
        /** Another node leads the cluster now, or an identity has changed its members. */
        ELECTED
    }

    /** Returns what happened, in a word or two. */
    public String title() {
        return switch (kind) {
            case FINISHED -> exitStatus == 0 ? "Finished" : "Failed";
            case RELEASED -> "Released";
            case LOST -> "Lost";
            case UNLOCKED -> "Revoked";
            case REFUSED -> "Refused";
            case DISCONNECTED -> "Disconnected";
            case STARTED -> "Started";
            case ELECTED -> ProtocolTexts.isChangeOfMembers(this) ? "Changed" : "Elected";
        };
    }

    /** Returns whether an operator should inspect this event. */
    public boolean isProblem() {
        return switch (kind) {
            case FINISHED -> exitStatus != 0;
            case LOST, UNLOCKED, REFUSED, DISCONNECTED -> true;
            case RELEASED, STARTED, ELECTED -> false;
        };
    }
}
