package io.claviger.server.cluster.port;

import java.util.function.Function;

/**
 * A query that one node sends to another. Its bytes must stay the same, because nodes of several versions work together.
 *
 * @param prefix the start of its text. It ends with a space if an argument follows
 * @param timeoutSeconds how long the response may take on a fast network
 * @param <Q> the type of the argument
 * @param <A> the type of the response
 */
public record PeerQuery<Q, A>(String prefix, int timeoutSeconds, TextCodec<Q> argument, TextCodec<A> response) {
    /** The timeout of a query that a node can serve at once. */
    public static final int DEFAULT_TIMEOUT_SECONDS = 2;

    /** The argument of a query that has none. */
    public enum NoArgument {
        NONE
    }

    /** Converts a value to text and back. {@code decode} throws {@link IllegalArgumentException} for malformed text. */
    public record TextCodec<T>(Function<T, String> encode, Function<String, T> decode) {
        public static final TextCodec<String> TEXT = new TextCodec<>(text -> text, text -> text);
    }

    /** Returns a query without an argument, which a node can serve at once. */
    public static <A> PeerQuery<NoArgument, A> of(String text, TextCodec<A> response) {
        return new PeerQuery<>(
                text, DEFAULT_TIMEOUT_SECONDS, new TextCodec<>(none -> "", empty -> NoArgument.NONE), response);
    }

    /** Returns this query with another timeout. */
    public PeerQuery<Q, A> withTimeout(int otherSeconds) {
        return new PeerQuery<>(prefix, otherSeconds, argument, response);
    }
}
