package io.claviger.client;

import io.claviger.Capability;
import io.claviger.ClavigerException;
import io.claviger.RejectedException;
import io.claviger.ServerAddress;
import io.claviger.UnavailableException;
import io.claviger.engine.ByteReader;
import io.claviger.internal.failure.ConnectDetails;
import io.claviger.internal.failure.ConnectFailure;
import io.claviger.wire.Response;
import java.nio.ByteBuffer;
import java.util.EnumSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * Connects a client to servers, and runs the client's tasks one after the other. This sequence of tasks is called the client's loop. It has
 * no thread of its own. Tests implement this interface with a network in virtual time, and {@code claviger-postgresql} with a database.
 * Internal.
 */
public interface Connector extends AutoCloseable {

    /**
     * Runs a task on the loop, in the calling thread or in another one, perhaps after this method has returned. The caller must not hold a
     * lock that a task needs.
     */
    void execute(Runnable task);

    /** Returns whether the calling thread runs the loop, where blocking is forbidden. */
    boolean isOnLoop();

    /**
     * Waits until the future is done, the timeout has passed, or this thread is interrupted. It may return earlier. Meanwhile this thread
     * may receive responses for the client.
     */
    default void await(CompletableFuture<?> future, long limitNanos) {}

    /** Lets a thread other than the callers receive the next responses. */
    default void readInBackground() {}

    /** Returns whether one thread writes and reads a socket for several callers. */
    default boolean isShared() {
        return false;
    }

    /** Returns the capabilities of the servers. */
    default Set<Capability> capabilities() {
        return EnumSet.allOf(Capability.class);
    }

    /**
     * Returns how many frames with new requests may always be in flight at once. {@link FrameWindow} can allow more if the
     * server is distant.
     */
    default int framesUnderWay() {
        return 2;
    }

    /**
     * Returns how long a request that has waited in a queue outlasts its session while no server can be reached. A cluster fails over within a
     * session, but a database may take minutes.
     */
    default long failoverNanos() {
        return 0;
    }

    /**
     * Returns the response that the client must act on. That is a refusal instead of the acceptance of a server that is
     * too old, and otherwise the response itself.
     */
    default Response screen(Response response) {
        return response;
    }

    /** Returns the name of a server in messages. */
    default String describe(ServerAddress server) {
        return server.toString();
    }

    /** Returns a new connector to the same servers, for an administrator's connection beside the session. */
    default Connector another() {
        throw new UnsupportedOperationException("this backend cannot list its locks. Watch each lock by its name");
    }

    /** Starts to connect to a server. Called on the loop. The listener is never called before this method returns. */
    Stream open(ServerAddress server, Listener listener);

    /** Closes all connections. */
    @Override
    void close();

    /** A connection to a server. Used on the loop only. */
    interface Stream {
        /** Sends a frame with its length. If that fails, the stream ends. The buffer is valid only during this call. */
        void send(ByteBuffer frame);

        /** Returns whether the server's port has not accepted the connection yet. */
        boolean isConnecting();

        /** Closes the connection. Frames that were sent before still arrive. The listener is not called any more. */
        void end();
    }

    /** Receives the frames of a connection, on the loop. */
    interface Listener {
        /** Receives a frame, without its length. */
        void received(ByteReader frame);

        /**
         * Called if a waiting request was granted and lost before the client could be notified. The client then sends
         * it again.
         */
        default void waiterEnded() {}

        /**
         * Called if the pending requests fail on every connection. They then end with their session, and the client
         * opens another one.
         */
        default void requestsFailed(String message) {}

        /** Called last, when the connection has ended. */
        void ended(Ending ending);
    }

    /**
     * The reason why a connection has ended.
     *
     * @param refused whether another attempt is useless: wrong password, wrong certificate, another protocol
     * @param message one line that describes the problem
     * @param reason the kind of problem, for code that depends on it
     * @param full whether the server responded, but cannot serve this client now
     * @param unverifiedPeer whether the refusal is not from a Claviger server, but is another
     *     protocol or a TLS failure. An immediate retry is useless, but a proxy, an address or a certificate may be
     *     corrected later
     * @param namesServer whether the message begins with the name of the server
     * @param details further facts that go with the reason
     */
    record Ending(
            boolean refused,
            String message,
            ConnectFailure reason,
            boolean full,
            boolean unverifiedPeer,
            boolean namesServer,
            ConnectDetails details) {
        public Ending(boolean refused, String message, ConnectFailure reason, boolean full) {
            this(refused, message, reason, full, false, false, ConnectDetails.NONE);
        }

        public Ending(boolean refused, String message, ConnectFailure reason) {
            this(refused, message, reason, false);
        }

        /** Returns the ending of a connection to a server that is full now. A later attempt may succeed. */
        static Ending ofFullServer(String message) {
            return new Ending(false, message, ConnectFailure.OTHER, true);
        }

        /** Returns the ending of a connection whose peer has not been verified as the server. */
        static Ending ofUnverifiedPeer(String message, ConnectFailure reason) {
            return new Ending(true, message, reason, false, true, false, ConnectDetails.NONE);
        }

        /** Returns the ending of a connection to a silent server. */
        static Ending ofSilence(String server) {
            return new Ending(false, server + " does not answer").named();
        }

        /** Returns a copy with a message that begins with the name of the server. */
        public Ending named(String namingMessage) {
            return new Ending(refused, namingMessage, reason, full, unverifiedPeer, true, details);
        }

        /** Returns a copy of an ending whose message already begins with the name of the server. */
        Ending named() {
            return named(message);
        }

        /** Returns a copy with other details. */
        public Ending with(ConnectDetails other) {
            return new Ending(refused, message, reason, full, unverifiedPeer, namesServer, other);
        }

        /** Returns a copy that allows another attempt. */
        public Ending retryable() {
            return new Ending(false, message, reason, full, false, namesServer, details);
        }

        /** Returns why a request could not be sent. */
        String trouble() {
            return full ? message : "no server could be reached: " + message;
        }

        public Ending(boolean refused, String message) {
            this(refused, message, ConnectFailure.OTHER);
        }

        /** Returns the exception for the caller who used this connection. */
        ClavigerException toException() {
            return reason.attachTo(
                    refused ? new RejectedException(message) : new UnavailableException(message), details);
        }

        /** Returns the exception for a caller whose connect timeout has passed, if this was the last attempt. */
        UnavailableException toTimeout() {
            return reason.attachTo(new UnavailableException(trouble()), details);
        }
    }
}
