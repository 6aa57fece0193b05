package io.claviger.server.cluster.raft;

import java.io.IOException;

/** The steps in the life of a snapshot. Tests interrupt a node just before each of them. */
public enum SnapshotStep {
    /** A node rebuilds its state from the last snapshot and the journal. */
    REBUILD,

    /** It writes that state to a new directory. */
    WRITE,

    /** It adds the label and JRaft's description. */
    DESCRIBE,

    /** A leader checks the snapshot that a follower requests. */
    OFFER,

    /** It sends a part of a file, after the first one. */
    SEND,

    /** The follower creates the directory for a download. */
    PREPARE,

    /** It makes a file durable that it has received. */
    RECEIVE,

    /** A node checks a snapshot that it has made or received. */
    CHECK,

    /** It gives the directory its final name. */
    RENAME,

    /** It notifies JRaft, which then shortens the journal, or has the snapshot loaded. */
    REPORT,

    /** It replaces its state by that of the snapshot. */
    LOAD,

    /** It deletes the former snapshot. */
    DELETE,

    /** It replaces a file of a damaged snapshot. */
    REPLACE;

    /** Is notified of each step on the thread that takes it, and may block it or make it fail. */
    @FunctionalInterface
    public interface Listener {
        Listener NONE = step -> {};

        void before(SnapshotStep step) throws IOException;
    }
}
