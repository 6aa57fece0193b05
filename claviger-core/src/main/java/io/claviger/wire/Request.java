package io.claviger.wire;

import io.claviger.engine.Command;
import io.claviger.engine.OwnerKey;
import io.claviger.engine.WatchSelection;
import java.util.List;
import java.util.Optional;

/**
 * A request from a client to a server. The first request of a connection is an {@link Opening}. All others are
 * {@linkplain Apply commands}, or queries, which change nothing.
 */
public sealed interface Request {

    /** Returns the number that the response repeats; 0 if the request needs no numbered response. */
    default long sequence() {
        return 0;
    }

    /**
     * The first request of a connection. The server responds with {@link Response.Opened} or {@link Response.Accepted}.
     */
    sealed interface Opening extends Request {
        /** Returns the password; empty if there is none. */
        String password();
    }

    /**
     * Opens a session.
     *
     * @param password the password; empty if there is none
     * @param ttlNanos the time after which the session ends without contact; 0 if it ends with this connection
     * @param label a description of the client for display
     */
    record Open(String password, long ttlNanos, String label) implements Opening {
        @Override
        public String toString() {
            return "Open[" + label + "]";
        }
    }

    /**
     * Continues a session on a new connection, and renews the session.
     *
     * @param password the password; empty if there is none
     * @param session the id of the session
     * @param secret the secret from {@link Response.Opened}
     * @param attachment the number of this connection in its session. It is greater than all earlier ones; the first is
     *     1
     */
    record Attach(String password, long session, OwnerKey secret, int attachment) implements Opening {
        @Override
        public String toString() {
            return "Attach[" + attachment + "]";
        }
    }

    /**
     * Opens a connection for administration, without a session.
     *
     * @param password the password; empty if there is none
     * @param label a description of the administrator, for the server's history
     */
    record Administer(String password, String label) implements Opening {
        @Override
        public String toString() {
            return "Administer[" + label + "]";
        }
    }

    /**
     * Sends a command for the engine.
     *
     * @param sequence the number of the command in its session. A retry has the same number. Commands that keep a
     *     session alive have 0
     * @param command the command
     */
    record Apply(long sequence, Command command) implements Request {}

    /**
     * Queries which of these keys no longer hold a grant. A client sends this on a new connection, because it may have
     * missed notifications of losses.
     */
    record Verify(List<OwnerKey> keys) implements Query {}

    /**
     * Reports how the command under a lock ended, for the server's history. Sent before the release. It has no
     * response.
     *
     * @param key the owner key of the lock
     * @param exitStatus the exit status of the command, at least 0
     */
    record ReportExit(OwnerKey key, int exitStatus) implements Request {}

    /** Queries the holders of a name. The server responds with {@link Response.Holders}. */
    record FindHolders(long sequence, String name) implements Query {}

    /** Reads one record. The server responds with {@link Response.Records}. */
    record ReadRecord(long sequence, String key, boolean withValue) implements Query {}

    /**
     * Reads a page of the records whose keys start with a prefix. The server responds with {@link Response.Records}.
     *
     * @param after the last key of the previous page; empty for the first page
     */
    record ListRecords(long sequence, String prefix, String after, int limit) implements Query {}

    /** A request about a watch. It has no number, so no other request waits for its response. */
    sealed interface OfWatch extends Request {}

    /**
     * Requests the next changes of a watch, and opens it if it is new on this connection. The server responds once,
     * with a {@link Response.OfWatch}.
     *
     * @param watch an id that the client chooses
     * @param position that of the previous response; 0 for a snapshot
     * @param view that of the previous response
     */
    record Watch(long watch, WatchSelection selection, long position, long view) implements OfWatch {}

    /** Ends a watch. It has no response. */
    record Unwatch(long watch) implements OfWatch {}

    /** A request that waits for the commands before it, and gets one response. */
    sealed interface Query extends Request {}

    /** A query that only administrators may send. */
    sealed interface AdminQuery extends Query {}

    /**
     * Reads a page of the names in use. The server responds with {@link Response.Locks}. The parameters are those of
     * {@link io.claviger.engine.LockMachine#locks}.
     */
    record ListLocks(long sequence, String prefix, String after, int limit, int maxWaiters) implements AdminQuery {}

    /**
     * Like {@link ListLocks}, but only for the names that have waiters. It needs
     * {@link NativeProtocol#LEVEL_WITH_CONTENDED_LOCKS}.
     */
    record ListContendedLocks(long sequence, String after, int limit) implements AdminQuery {}

    /**
     * Reads the state of one name. The server responds with {@link Response.Locks}, which is empty if the name is not
     * in use.
     */
    record ReadLock(long sequence, String name, int maxWaiters) implements AdminQuery {}

    /**
     * Reads a page of the live sessions, in the order of their ids as unsigned numbers. The server responds with
     * {@link Response.Sessions}.
     *
     * @param after the last id of the previous page; 0 for the first page
     */
    record ListSessions(long sequence, long after, int limit) implements AdminQuery {}

    /** Queries the state of the server. The server responds with {@link Response.Status}. */
    record ReadStatus(long sequence) implements AdminQuery {}

    /**
     * Queries the nodes of the cluster. If a node is named, the cluster first adds it: as a new member, or as a
     * replacement of the member with the same name. The server responds with {@link Response.Nodes}.
     *
     * @param node the name of the node to add; empty if the members stay the same
     * @param address its address for the other nodes; empty if it is that of the member with the same name;
     *     {@value #REMOVE} to remove the node instead
     */
    record ManageNodes(long sequence, String node, String address) implements AdminQuery {
        /** Replaces the address to remove a node. */
        public static final String REMOVE = "-";

        /** No node can have this name. So a server that cannot cancel a change refuses the request. */
        private static final String CHANGE = "-";

        /** Returns the request that only lists the nodes. */
        public static ManageNodes list(long sequence) {
            return new ManageNodes(sequence, "", "");
        }

        /** Returns the request that adds a member. With an empty address, it replaces the member with the same name. */
        public static ManageNodes add(long sequence, String node, String address) {
            return new ManageNodes(sequence, node, address);
        }

        /** Returns the request that removes a member. */
        public static ManageNodes remove(long sequence, String node) {
            return new ManageNodes(sequence, node, REMOVE);
        }

        /** Returns the request that cancels the change that is in progress. */
        public static ManageNodes cancel(long sequence) {
            return remove(sequence, CHANGE);
        }

        /** Returns the request that moves the leadership to a member. */
        public static ManageNodes lead(long sequence, String node) {
            return remove(sequence, ProtocolTexts.leadRequest(node));
        }

        /** Returns the member to which this request moves the leadership; empty for other requests. */
        public Optional<String> nextLeader() {
            return address.equals(REMOVE) ? ProtocolTexts.nextLeaderIn(node) : Optional.empty();
        }

        /** Returns whether this request cancels a change. */
        public boolean isCancel() {
            return node.equals(CHANGE) && address.equals(REMOVE);
        }

        /** Returns whether this request removes a member. */
        public boolean isRemoval() {
            return address.equals(REMOVE) && !isCancel() && nextLeader().isEmpty();
        }
    }

    /** Makes the nodes of the cluster compare their states. The server responds with {@link Response.Comparison}. */
    record CompareStates(long sequence) implements AdminQuery {}

    /**
     * Reads the newest events of the server's history. The server responds with {@link Response.History}.
     *
     * @param name the name of a lock; empty for all events
     * @param before the number of the oldest event of the previous page; 0 for the first page
     */
    record ReadHistory(long sequence, String name, long before, int limit) implements AdminQuery {}

    /**
     * A request about a detached lock, which has a lease but neither a connection nor a session of its client. It follows
     * the rules of the HTTP API (H1 to H5), and may be repeated. The server responds with {@link Response.Detached}, or
     * with the {@link Response.EngineEvent} of a rejection or a deadlock.
     */
    sealed interface OfDetached extends AdminQuery {
        /** Returns the secret by which an identity names the lock. The client chooses a new one for each lock. */
        OwnerKey id();
    }

    /**
     * Requests a detached lock, keeps its position in the queue, or collects its grant. Only the wait may differ between
     * the repetitions.
     *
     * @param minimumNanos the minimum hold time; 0 for none
     * @param waitNanos how long the response may wait; with 0, a new request does not queue
     */
    record AcquireDetached(
            long sequence,
            OwnerKey id,
            String name,
            int permits,
            int capacity,
            long leaseNanos,
            long minimumNanos,
            String label,
            String actor,
            long waitNanos)
            implements OfDetached {}

    /** Reads the stage of a detached lock. */
    record ReadDetached(long sequence, OwnerKey id) implements OfDetached {}

    /** Lets the lease of a detached lock last at least this long from now. Never acquires. */
    record RenewDetached(long sequence, OwnerKey id, long leaseNanos) implements OfDetached {}

    /**
     * Releases or withdraws a detached lock.
     *
     * @param unused whether no work was done under the grant, so that its minimum hold time does not count
     */
    record ReleaseDetached(long sequence, OwnerKey id, boolean unused) implements OfDetached {}
}
