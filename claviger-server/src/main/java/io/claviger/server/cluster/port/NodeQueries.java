package io.claviger.server.cluster.port;

import io.claviger.ServerAddress;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.UnaryOperator;

/** Sends the queries of this node, and passes those of other nodes to their handlers. Thread-safe. */
public final class NodeQueries {
    /** The answer of a node of any version to a query that it does not know. */
    public static final String UNKNOWN = "a node of another version asks";

    /** A long election timeout extends the time for an answer up to this. Administrators wait so long for a frozen node. */
    private static final int SLOW_SECONDS = 10;

    private final Map<String, UnaryOperator<String>> handlers = new ConcurrentHashMap<>();
    private final Sender sender;
    private final int leastSeconds;

    /** Sends a text, like {@link NodePort#ask}. */
    @FunctionalInterface
    public interface Sender {
        String ask(ServerAddress node, String question, int seconds) throws IOException;
    }

    /** The other node runs, but does not know the query, or answers in another form. */
    public static final class OtherVersionException extends IOException {
        private static final long serialVersionUID = 1L;

        private OtherVersionException(ServerAddress node) {
            super(node + " runs another version of Claviger");
        }
    }

    public NodeQueries(Sender sender, Duration electionTimeout) {
        this.sender = sender;
        this.leastSeconds = (int) Math.min(SLOW_SECONDS, electionTimeout.toSeconds());
    }

    /** Answers a query from now on. The handler may block. */
    public <Q, A> void on(NodeQuery<Q, A> query, Function<Q, A> handler) {
        handlers.put(
                query.prefix(),
                query.argument()
                        .decode()
                        .andThen(handler)
                        .andThen(query.answer().encode())::apply);
    }

    /** Answers the text of a query. <b>Blocks</b> as long as its handler does. */
    public String answer(String text) {
        String prefix = handlers.containsKey(text) ? text : text.substring(0, text.indexOf(' ') + 1);
        return handlers.getOrDefault(prefix, argument -> UNKNOWN).apply(text.substring(prefix.length()));
    }

    /** Sends a query without an argument. <b>Blocks.</b> */
    public <A> A ask(ServerAddress node, NodeQuery<NodeQuery.None, A> query) throws IOException {
        return ask(node, query, NodeQuery.None.NONE);
    }

    /**
     * Sends a query to a node, whether it is a member or not. <b>Blocks.</b>
     *
     * @throws IOException if the node does not answer, or runs another version
     */
    public <Q, A> A ask(ServerAddress node, NodeQuery<Q, A> query, Q argument) throws IOException {
        String text = query.prefix() + query.argument().encode().apply(argument);
        String answer = sender.ask(node, text, Math.max(leastSeconds, query.seconds()));
        if (answer.equals(UNKNOWN)) {
            throw new OtherVersionException(node);
        }
        try {
            return query.answer().decode().apply(answer);
        } catch (IllegalArgumentException otherForm) {
            throw new OtherVersionException(node);
        }
    }
}
