package io.claviger.engine;

/**
 * Qualifies the name of an actor with its identity, so that the actors of different identities stay apart (A8). A
 * server appends the identity to an actor before it logs the command, and hides it from clients. For the engine, the
 * result is an ordinary name.
 */
public final class ActorNameQualifier {
    /** ASCII's unit separator, and the first character of an identity's address. */
    private static final String MARK = "\037@";

    private ActorNameQualifier() {}

    /** Returns the name of an identity's actor in the engine. A name that has no room for the identity stays as it is. */
    public static String qualify(String identity, String actor) {
        String marked = actor + MARK + identity;
        return marked.length() <= EngineLimits.MAX_ACTOR_LENGTH ? marked : actor;
    }

    /** Returns a name as its client has written it. */
    public static String unqualify(String actor) {
        int mark = actor.lastIndexOf(MARK);
        return mark < 0 ? actor : actor.substring(0, mark);
    }
}
