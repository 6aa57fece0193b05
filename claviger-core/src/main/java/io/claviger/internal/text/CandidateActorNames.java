package io.claviger.internal.text;

import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.ThreadLocalRandom;
import java.util.regex.Pattern;

/**
 * Builds and parses the actor names of the candidates in an election. Observers read the leader's name from them, and a
 * server recognizes stand-bys by them.
 */
public final class CandidateActorNames {
    private static final Pattern SUFFIX = Pattern.compile(" #[0-9a-f]{16}");
    private static final int SUFFIX_LENGTH = 18;

    private CandidateActorNames() {}

    /** Returns the actor for one campaign. A random 64-bit number makes each campaign a different actor. */
    public static String newActor(String candidate) {
        return String.format(
                Locale.ROOT, "%s #%016x", candidate, ThreadLocalRandom.current().nextLong());
    }

    /** Returns the name of the candidate; empty if the actor is not that of a campaign. */
    public static Optional<String> nameIn(String actor) {
        int end = actor.length() - SUFFIX_LENGTH;
        return end >= 0 && SUFFIX.matcher(actor.substring(end)).matches()
                ? Optional.of(actor.substring(0, end))
                : Optional.empty();
    }
}
