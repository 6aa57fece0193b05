package io.claviger.server.cluster.port;

import io.claviger.ServerAddress;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.UnaryOperator;

/** Sends the queries of this node, and dispatches those of other nodes to their handlers. Thread-safe. */
public final class PeerQueryDispatcher {
    /** The response of a node of any version to a query that it does not know. */
    public static final String UNKNOWN = "a node of another version asks";

    /**
     * A long election timeout extends the timeout of a query up to this. Administrators wait that long for a frozen
     * node.
     */
    private static final int MAX_EXTENDED_SECONDS = 10;

    private final Map<String, UnaryOperator<String>> handlers = new ConcurrentHashMap<>();
    private final QuerySender sender;
    private final int minTimeoutSeconds;

    /** Sends a text, like {@link PeerTransport#query}. */
    @FunctionalInterface
    public interface QuerySender {
        String query(ServerAddress node, String query, int seconds) throws IOException;
    }

    /** The other node runs, but does not know the query, or responds in another format. */
    public static final class VersionMismatchException extends IOException {
        private static final long serialVersionUID = 1L;

        private VersionMismatchException(ServerAddress node) {
            super(node + " runs another version of Claviger");
        }
    }

    public PeerQueryDispatcher(QuerySender sender, Duration electionTimeout) {
        this.sender = sender;
        this.minTimeoutSeconds = (int) Math.min(MAX_EXTENDED_SECONDS, electionTimeout.toSeconds());
    }

    /** Registers the handler of a query. The handler may block. */
    public <Q, A> void register(PeerQuery<Q, A> query, Function<Q, A> handler) {
        handlers.put(
                query.prefix(),
                query.argument()
                        .decode()
                        .andThen(handler)
                        .andThen(query.response().encode())::apply);
    }

    /** Returns the response to the text of a query. <b>Blocks</b> as long as its handler does. */
    public String handle(String text) {
        String prefix = handlers.containsKey(text) ? text : text.substring(0, text.indexOf(' ') + 1);
        return handlers.getOrDefault(prefix, argument -> UNKNOWN).apply(text.substring(prefix.length()));
    }

    /** Sends a query without an argument. <b>Blocks.</b> */
    public <A> A query(ServerAddress node, PeerQuery<PeerQuery.NoArgument, A> query) throws IOException {
        return query(node, query, PeerQuery.NoArgument.NONE);
    }

    /**
     * Sends a query to a node, whether it is a member or not. <b>Blocks.</b>
     *
     * @throws IOException if the node does not respond, or runs another version
     */
    public <Q, A> A query(ServerAddress node, PeerQuery<Q, A> query, Q argument) throws IOException {
        String text = query.prefix() + query.argument().encode().apply(argument);
        String response = sender.query(node, text, Math.max(minTimeoutSeconds, query.timeoutSeconds()));
        if (response.equals(UNKNOWN)) {
            throw new VersionMismatchException(node);
        }
        try {
            return query.response().decode().apply(response);
        } catch (IllegalArgumentException undecodable) {
            throw new VersionMismatchException(node);
        }
    }
}
