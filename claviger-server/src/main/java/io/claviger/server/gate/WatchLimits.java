package io.claviger.server.gate;

import io.claviger.engine.WatchSelection;
import io.claviger.server.access.Caller;
import io.claviger.server.access.FairShareReserve;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.ToLongFunction;

/**
 * Counts the watches of a server. Each identity leaves a {@link FairShareReserve} of each limit to the others (W6).
 */
final class WatchLimits {
    private static final int MAX_WATCHES = 100_000;

    /** The memory of a watch, without the characters of its name. */
    private static final int WATCH_BYTES = 384;

    private final List<Limit> limits;

    private static final class Limit {
        final long most;
        final ToLongFunction<WatchSelection> cost;
        final String words;
        final Map<String, Long> byIdentity = new HashMap<>();
        long used;

        Limit(long most, ToLongFunction<WatchSelection> cost, String words) {
            this.most = most;
            this.cost = cost;
            this.words = words;
        }

        Optional<String> refusal(Caller caller, WatchSelection selection) {
            long more = cost.applyAsLong(selection);
            long own = byIdentity.getOrDefault(caller.name(), 0L);
            if (used + more > most) {
                return Optional.of("the server has reached its limit of " + words);
            }
            boolean beyondShare = caller.isNamed() && !FairShareReserve.isLeft(own + more, most - used - more);
            return beyondShare
                    ? Optional.of(caller.name() + " has reached its share of the server's " + words)
                    : Optional.empty();
        }

        void count(Caller caller, long more) {
            used += more;
            byIdentity.merge(caller.name(), more, Long::sum);
            byIdentity.remove(caller.name(), 0L);
        }
    }

    WatchLimits(long maxBytes) {
        limits = List.of(
                new Limit(MAX_WATCHES, selection -> 1, "100,000 watches. Close some, or watch a prefix"),
                new Limit(
                        maxBytes,
                        selection -> WATCH_BYTES
                                + (long) Character.BYTES * selection.name().length(),
                        "memory for watches. Close some, or give the server a larger heap"));
    }

    /** Counts a new watch, or returns why there is no room for it. */
    Optional<String> take(Caller caller, WatchSelection selection) {
        Optional<String> refusal = limits.stream()
                .flatMap(limit -> limit.refusal(caller, selection).stream())
                .findFirst();
        if (refusal.isEmpty()) {
            limits.forEach(limit -> limit.count(caller, limit.cost.applyAsLong(selection)));
        }
        return refusal;
    }

    void giveBack(Caller caller, WatchSelection selection) {
        limits.forEach(limit -> limit.count(caller, -limit.cost.applyAsLong(selection)));
    }
}
