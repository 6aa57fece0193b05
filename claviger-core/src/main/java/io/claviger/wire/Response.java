package io.claviger.wire;

import io.claviger.engine.ChangeBatch;
import io.claviger.engine.Event;
import io.claviger.engine.LockView;
import io.claviger.engine.OwnerKey;
import io.claviger.engine.RecordView;
import io.claviger.engine.SessionView;
import java.util.List;

/** A response from a server to a client: the response to a request, or a notification about the client's session. */
public sealed interface Response {

    /**
     * Returns the number of the request that this responds to; 0 if the request had no number, or if this is a
     * notification.
     */
    default long sequence() {
        return 0;
    }

    /**
     * The session is open.
     *
     * @param level the format version of commands and events that the server supports; see {@link NativeProtocol#LEVEL}
     * @param session the id of the session
     * @param secret the secret with which a later connection can continue the session
     */
    record Opened(int level, long session, OwnerKey secret) implements Response {}

    /** The session continues on this connection, or the connection for administration is open. */
    record Accepted(int level) implements Response {}

    /**
     * The server closes the connection after this response.
     *
     * @param refused whether a new connection would be refused too
     * @param reason the reason, as one line for display
     */
    record Closed(boolean refused, String reason) implements Response {}

    /** An event of the engine: the reply to a command, or a notification. */
    record EngineEvent(long sequence, Event event) implements Response {}

    /** The server has applied the newest renewal of the session, and all requests before it. */
    record HeartbeatApplied(long clientFrame) implements Response {}

    /**
     * The response to {@link Request.Verify}.
     *
     * @param requested the number of keys in the request
     * @param notHeld the keys that hold no grant, or a revoked one
     */
    record Verified(int requested, List<OwnerKey> notHeld) implements Response {}

    /** The response to a {@link Request.Watch}. */
    sealed interface OfWatch extends Response {
        /** Returns the id of the watch. */
        long watch();
    }

    /**
     * The next changes of a watch, a snapshot, or only a new position.
     *
     * @param view stands for the roles of the client, which repeats it with the position
     * @param partial whether these roles cover only a part of the prefix
     * @param more whether the watch is still behind after this batch
     */
    record Changes(long watch, long view, ChangeBatch batch, boolean partial, boolean more) implements OfWatch {}

    /** The server has ended a watch. */
    record WatchRefused(long watch, Reason reason, String message) implements OfWatch {
        /** The order is a part of the protocol. */
        public enum Reason {
            NOT_ALLOWED,
            TOO_MANY,
            TOO_LARGE
        }
    }

    /**
     * The response to a {@link Request.OfDetached}.
     *
     * @param token the token of the grant; 0 unless the lock is held
     * @param identity the identity among whose ids the server has looked; empty for the shared password, and without an
     *     access file
     */
    record Detached(long sequence, Stage stage, long token, String identity) implements Response {
        /** The order is a part of the protocol. */
        public enum Stage {
            HELD,
            /** The request waits in the queue. */
            QUEUED,
            /** The next repetition of the request gets the lock. */
            READY,
            /** The lock is taken, and the request has not queued. */
            BUSY,
            /** The lock was released or withdrawn, now or within the last minute. */
            RELEASED,
            /** An administrator has revoked the grant. A release confirms that. */
            REVOKED,
            /** The server does not know the id: the lock has ended, or never existed. */
            ABSENT,
            /** The id is in use with other fields. */
            CONFLICT,
            /** The request has perhaps taken effect, and must be repeated. */
            UNFINISHED
        }
    }

    /** The grants of a name without their keys, the oldest first. */
    record Holders(long sequence, List<LockView.ClaimView> grants) implements Response {}

    /**
     * Records, in the order of their keys.
     *
     * @param more whether more records follow
     */
    record Records(long sequence, List<RecordView> records, boolean more) implements Response {}

    /**
     * Names in use, in order. The keys of their grants and waiters are zero, except for administrators on the same
     * machine.
     *
     * @param more whether more names follow
     * @param suspectedCycle the waits that seem to form a cycle, if the request was for a single name
     */
    record Locks(long sequence, List<LockView> locks, boolean more, List<Event.Wait> suspectedCycle)
            implements Response {}

    /**
     * Live sessions, in the order of their ids as unsigned numbers.
     *
     * @param more whether more sessions follow
     */
    record Sessions(long sequence, List<SessionView> sessions, boolean more) implements Response {}

    /**
     * The client's identity may not send this query.
     *
     * @param empty the usual response without content. Older clients read only this
     * @param denial the reason, as a sentence for people
     */
    record Denied(Response empty, String denial) implements Response {
        @Override
        public long sequence() {
            return empty.sequence();
        }
    }

    /**
     * The response to {@link Request.ReadStatus}.
     *
     * @param commit the {@linkplain Version#commit() commit} of the server; empty if it is not known
     * @param warnings the weaknesses of its settings, each with its remedy
     * @param recordWarnings the {@linkplain RecordLimit#warning() warnings} of limits of records. They are not among
     *     the others, which {@code claviger doctor} counts as faults
     */
    record Status(long sequence, ServerState state, String commit, List<String> warnings, List<String> recordWarnings)
            implements Response {
        /** Creates a response without warnings. */
        public Status(long sequence, ServerState state, String commit) {
            this(sequence, state, commit, List.of(), List.of());
        }

        /** Creates the response of a server whose commit is not known. */
        public Status(long sequence, ServerState state) {
            this(sequence, state, "");
        }
    }

    /**
     * Events of the server's history, the newest first.
     *
     * @param more whether older events follow
     */
    record History(long sequence, List<HistoryEvent> events, boolean more) implements Response {}

    /**
     * The state of a server.
     *
     * @param durability how the locks are stored; {@code volatile} if they are lost in a crash
     * @param lastIndex the number of the newest command
     * @param lastToken the newest token
     * @param full the {@linkplain ResourceShortage#word() words} of the resources that are full
     */
    record ServerState(
            String version,
            long uptimeNanos,
            String durability,
            long lastIndex,
            long lastToken,
            int locks,
            int sessions,
            int holders,
            int waiters,
            List<ListeningPort> ports,
            long heapUsed,
            long heapMax,
            List<String> full) {}

    /**
     * The nodes of a cluster.
     *
     * @param problem why the requested node was not added, or why there are no nodes; empty if there is none
     */
    record Nodes(long sequence, List<Node> nodes, String problem) implements Response {}

    /**
     * A node of a cluster.
     *
     * @param address its address for the other nodes
     * @param state what it does, for display
     * @param version its version of Claviger; empty if that is unknown
     * @param commit the commit of its build; empty if that is unknown
     * @param differs whether a comparison has found that its state differs from that of the majority
     * @param lag how many of the leader's entries it lacks, or {@link #UNKNOWN_LAG}
     * @param healthy whether it confirms changes and serves clients
     * @param mayStop whether the other healthy nodes form a quorum
     */
    record Node(
            String name,
            String address,
            String state,
            String version,
            String commit,
            boolean differs,
            long lag,
            boolean healthy,
            boolean mayStop) {
        /** Stands for a lag that is unknown. */
        public static final long UNKNOWN_LAG = -1;

        /** Describes a node of an unknown version. */
        public Node(String name, String address, String state) {
            this(name, address, state, "", "", false, UNKNOWN_LAG, false, false);
        }
    }

    /**
     * The response to {@link Request.CompareStates}.
     *
     * @param index the log entry after which the states were compared
     * @param problem why nothing was compared; empty if there is none
     */
    record Comparison(long sequence, long index, List<NodeDigest> nodes, String problem) implements Response {}

    /**
     * A member in a {@link Comparison}.
     *
     * @param result one of the constants. Any other text counts as {@link #UNKNOWN}
     * @param digest empty if the node has computed none
     * @param reason why the result is unknown, for display
     */
    record NodeDigest(String name, String result, String digest, String reason) {
        public static final String EQUAL = "equal";
        public static final String DIFFERENT = "different";
        public static final String UNKNOWN = "unknown";
    }

    /** An address on which the server listens, with its protocol and its number of connections. */
    record ListeningPort(String protocol, String address, int connections) {}
}
