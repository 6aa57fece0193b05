package io.claviger.server.cluster.port;

import java.util.function.Function;

/**
 * A query that one node sends to another. Its bytes must stay the same, because nodes of several versions work together.
 *
 * @param prefix the start of its text. It ends with a space if an argument follows
 * @param seconds how long the answer may take on a fast network
 * @param <Q> the type of the argument
 * @param <A> the type of the answer
 */
public record NodeQuery<Q, A>(String prefix, int seconds, Codec<Q> argument, Codec<A> answer) {
    /** The time for an answer that a node has at hand. */
    public static final int ANSWER_SECONDS = 2;

    /** The argument of a query that has none. */
    public enum None {
        NONE
    }

    /** The text form of a value. {@code decode} throws {@link IllegalArgumentException} at another form. */
    public record Codec<T>(Function<T, String> encode, Function<String, T> decode) {
        public static final Codec<String> TEXT = new Codec<>(text -> text, text -> text);
    }

    /** Returns a query without an argument, whose answer a node has at hand. */
    public static <A> NodeQuery<None, A> of(String text, Codec<A> answer) {
        return new NodeQuery<>(text, ANSWER_SECONDS, new Codec<>(none -> "", empty -> None.NONE), answer);
    }

    /** Returns this query with another time for its answer. */
    public NodeQuery<Q, A> within(int otherSeconds) {
        return new NodeQuery<>(prefix, otherSeconds, argument, answer);
    }
}
