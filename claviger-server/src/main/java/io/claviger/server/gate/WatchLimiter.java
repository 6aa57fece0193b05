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
 * Limits the number and the memory of a server's watches. Each identity leaves a {@link FairShareReserve} of each limit
 * to the others (W6).
 */
final class WatchLimiter {
    private static final int MAX_WATCHES = 100_000;

    /** The memory of a watch, without the characters of its name. */
    private static final int WATCH_BYTES = 384;

    private final List<Limit> limits;

    private static final class Limit {
        final long max;
        final ToLongFunction<WatchSelection> cost;
        final String description;
        final Map<String, Long> byIdentity = new HashMap<>();
        long used;

        Limit(long max, ToLongFunction<WatchSelection> cost, String description) {
            this.max = max;
            this.cost = cost;
            this.description = description;
        }

        Optional<String> denial(Caller caller, WatchSelection selection) {
            long more = cost.applyAsLong(selection);
            long own = byIdentity.getOrDefault(caller.name(), 0L);
            if (used + more > max) {
                return Optional.of("the server has reached its limit of " + description);
            }
            boolean beyondShare = caller.hasRivals() && !FairShareReserve.isLeft(own + more, max - used - more);
            return beyondShare
                    ? Optional.of(caller.name() + " has reached its share of the server's " + description)
                    : Optional.empty();
        }

        void count(Caller caller, long more) {
            used += more;
            byIdentity.merge(caller.name(), more, Long::sum);
            byIdentity.remove(caller.name(), 0L);
        }
    }

    WatchLimiter(long maxBytes) {
        limits = List.of(
                new Limit(MAX_WATCHES, selection -> 1, "100,000 watches. Close some, or watch a prefix"),
                new Limit(
                        maxBytes,
                        selection -> WATCH_BYTES
                                + (long) Character.BYTES * selection.name().length(),
                        "memory for watches. Close some, or give the server a larger heap"));
    }

    /** Counts a new watch, or returns why there is no room for it. */
    Optional<String> reserve(Caller caller, WatchSelection selection) {
        Optional<String> denial = limits.stream()
                .flatMap(limit -> limit.denial(caller, selection).stream())
                .findFirst();
        if (denial.isEmpty()) {
            limits.forEach(limit -> limit.count(caller, limit.cost.applyAsLong(selection)));
        }
        return denial;
    }

    void release(Caller caller, WatchSelection selection) {
        limits.forEach(limit -> limit.count(caller, -limit.cost.applyAsLong(selection)));
    }
}
