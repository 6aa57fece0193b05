package io.claviger.engine;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Searches for a deadlock: checks whether a waiting claim can ever be granted.
 *
 * <p>The search collects every waiting claim on which the first one depends. It then removes the claims that can be
 * granted, until there are no more. A claim can be granted under two conditions. The waiter before it in the queue can
 * be granted, and enough holders can go on to their release. A holder is stuck if its party (an actor or a session)
 * waits and none of its waits can be granted. A holder without a party is never stuck. The claims that are left are
 * stuck forever, because no release by other parties can help them. This is the reduction of a resource-allocation
 * graph (Holt, "Some deadlock properties of computer systems", 1972).
 *
 * <p>The search checks at most {@link EngineLimits#MAX_DEADLOCK_SEARCH} claims, and finds nothing if there are more. Its
 * result does not depend on the order of hashes, because every replica must get the same result.
 */
final class DeadlockSearch {
    private static final long NANOS_PER_SECOND = 1_000_000_000L;

    /** Determines the party to which a claim belongs, and the other claims of that party. */
    private interface PartyResolver {
        /** Returns the party of a claim; null if it is unknown. An unknown party is assumed to go on. */
        @Nullable
        Object of(Claim claim);

        /** Returns the claims of the same party. The result may also contain claims of other parties. */
        Iterable<Claim> claimsOf(Claim member);

        String nameOf(Claim claim);

        /** Returns whether a holder seems to go on although its party has these waiting claims. */
        default boolean isIndependent(Claim holder, List<Claim> waiting) {
            return false;
        }

        /** Chooses the claim that a cycle shows for a stuck holder, from the waiting claims of its party. */
        default Claim blockerOf(Claim holder, List<Claim> waiting) {
            return waiting.get(0);
        }
    }

    private final PartyResolver parties;

    /** The waiting claims that are relevant, and whether each can be granted. */
    private final Map<Claim, Boolean> waits = new LinkedHashMap<>();

    /** The waiting claims of each party. */
    private final Map<Object, List<Claim>> waitsOf = new LinkedHashMap<>();

    private int checkedClaims;

    private DeadlockSearch(PartyResolver parties) {
        this.parties = parties;
    }

    /** Creates a search with the known actors as parties. A cycle that it finds is certain. */
    static DeadlockSearch amongActors(MachineState state) {
        return new DeadlockSearch(new ActorPartyResolver(state.actors));
    }

    /**
     * Creates a search in which each session is a party for its claims without an actor. A cycle that it finds is only
     * suspected.
     */
    static DeadlockSearch amongSessions(MachineState state) {
        return new DeadlockSearch(new SessionPartyResolver(state.actors, state.queryNanos / NANOS_PER_SECOND));
    }

    /**
     * Returns a cycle in which the waiting claim is stuck. It is empty if the claim can be granted, or if the search
     * reached its limit.
     */
    List<Event.Wait> cycleFrom(Claim start) {
        if (!collect(start)) {
            return List.of();
        }
        List<Claim> undecided = new ArrayList<>(waits.keySet());
        // Search backwards: the head of a queue was found last, so a single pass handles a whole queue.
        Collections.reverse(undecided);
        while (isStuck(start) && undecided.removeIf(this::isGranted)) {
            // Each claim that can be granted may free others, including some that were checked before it.
        }
        return isStuck(start) ? cycle(start) : List.of();
    }

    private boolean isGranted(Claim wait) {
        boolean granted = canBeGranted(wait);
        waits.put(wait, granted);
        return granted;
    }

    private boolean collect(Claim start) {
        Deque<Claim> open = new ArrayDeque<>(List.of(start));
        while (!open.isEmpty()) {
            Claim wait = open.remove();
            if (waits.putIfAbsent(wait, false) != null) {
                continue;
            }
            if (checkedClaims > EngineLimits.MAX_DEADLOCK_SEARCH) {
                return false;
            }
            Claim before = before(wait);
            if (before != null) {
                open.add(before);
            }
            addWaitsOf(wait, open);
            Claim holder = wait.lock.holders;
            for (Claim next = holder; next != null; next = next.lockNext == holder ? null : next.lockNext) {
                if (++checkedClaims > EngineLimits.MAX_DEADLOCK_SEARCH) {
                    return false;
                }
                addWaitsOf(next, open);
            }
        }
        return checkedClaims <= EngineLimits.MAX_DEADLOCK_SEARCH;
    }

    private void addWaitsOf(Claim member, Deque<Claim> open) {
        Object party = parties.of(member);
        if (party == null || waitsOf.containsKey(party)) {
            return;
        }
        List<Claim> waiting = new ArrayList<>();
        for (Claim claim : parties.claimsOf(member)) {
            if (++checkedClaims > EngineLimits.MAX_DEADLOCK_SEARCH) {
                break;
            }
            if (claim.waits() && party.equals(parties.of(claim))) {
                waiting.add(claim);
            }
        }
        waiting.sort(Comparator.comparingLong(claim -> -claim.number));
        waitsOf.put(party, waiting);
        open.addAll(waiting);
    }

    private boolean canBeGranted(Claim wait) {
        Claim before = before(wait);
        if (before != null && isStuck(before)) {
            return false;
        }
        long stuck = 0;
        Claim holder = wait.lock.holders;
        for (Claim next = holder; next != null; next = next.lockNext == holder ? null : next.lockNext) {
            stuck += isStuckHolder(next) ? next.permits : 0;
        }
        return stuck + wait.permits <= wait.lock.capacity();
    }

    private boolean isStuck(Claim wait) {
        return Boolean.FALSE.equals(waits.get(wait));
    }

    private boolean isStuckHolder(Claim holder) {
        // A revoked grant ends with its validity, even if its party is stuck.
        if (holder.isRevoked() && holder.leaseNanos != 0) {
            return false;
        }
        Object party = parties.of(holder);
        List<Claim> waiting = party == null ? List.of() : waitsOf.getOrDefault(party, List.of());
        return !waiting.isEmpty()
                && waiting.stream().allMatch(this::isStuck)
                && !parties.isIndependent(holder, waiting);
    }

    /** Follows the stuck claims until one of them occurs again, and returns the cycle. */
    private List<Event.Wait> cycle(Claim start) {
        List<Claim> path = new ArrayList<>();
        Set<Claim> visited = new LinkedHashSet<>();
        Claim wait = start;
        while (visited.add(wait)) {
            path.add(wait);
            wait = next(wait);
        }
        return path.subList(path.indexOf(wait), path.size()).stream()
                .map(claim -> new Event.Wait(parties.nameOf(claim), claim.lock.name))
                .toList();
    }

    /**
     * Returns the next claim of the cycle: a waiting claim of a stuck holder. There is always a stuck holder, because
     * the first stuck waiter of a queue is stuck only because of the holders.
     */
    private Claim next(Claim wait) {
        Claim holder = wait.lock.holders;
        for (Claim next = holder; next != null; next = next.lockNext == holder ? null : next.lockNext) {
            if (isStuckHolder(next)) {
                return parties.blockerOf(next, Objects.requireNonNull(waitsOf.get(parties.of(next))));
            }
        }
        throw new IllegalStateException("stuck, but no holder is: " + wait.lock.name);
    }

    private static @Nullable Claim before(Claim wait) {
        LockState.WaitQueue queue = wait.lock.queue;
        return queue == null || queue.head == wait ? null : wait.lockPrevious;
    }

    private record ActorPartyResolver(ActorClaimIndex actors) implements PartyResolver {
        @Override
        public @Nullable Object of(Claim claim) {
            return claim.hasActor() ? actors.of(claim) : null;
        }

        @Override
        public Iterable<Claim> claimsOf(Claim member) {
            return actors.claimsOf(actors.of(member));
        }

        @Override
        public String nameOf(Claim claim) {
            return actors.of(claim);
        }
    }

    private record SessionPartyResolver(ActorClaimIndex actors, long nowSeconds) implements PartyResolver {
        /** A queue counts as moving for at least this long after a grant. */
        private static final long MIN_STANDSTILL_SECONDS = 60;

        /**
         * The threads of a program share its session, so it usually holds a busy lock and waits for it at the same time.
         * Such a holder is suspected only when the queue has stopped. With a mutex and a single waiting thread, the
         * program has more likely locked twice.
         */
        @Override
        public boolean isIndependent(Claim holder, List<Claim> waiting) {
            return !holder.hasActor()
                    && (holder.lock.capacity() > 1 || waiting.size() > 1)
                    && waiting.stream().anyMatch(wait -> wait.lock == holder.lock)
                    && isMoving(holder.lock);
        }

        /** Prefers a wait for another lock, because more threads usually queue behind those of a deadlock. */
        @Override
        public Claim blockerOf(Claim holder, List<Claim> waiting) {
            return waiting.stream()
                    .filter(wait -> wait.lock != holder.lock)
                    .findFirst()
                    .orElse(waiting.get(0));
        }

        /** A slow queue may pause for as long as its first waiter had already waited at the last grant. */
        private boolean isMoving(LockState lock) {
            Claim newestHolder = Objects.requireNonNull(lock.holders).lockPrevious;
            long grantSeconds = Objects.requireNonNull(newestHolder).sinceSeconds();
            long waitedSeconds =
                    grantSeconds - Objects.requireNonNull(lock.queue).head.sinceSeconds();
            return nowSeconds - grantSeconds <= Math.max(MIN_STANDSTILL_SECONDS, waitedSeconds);
        }

        @Override
        public Object of(Claim claim) {
            return claim.hasActor() ? actors.of(claim) : claim.session;
        }

        @Override
        public Iterable<Claim> claimsOf(Claim member) {
            if (member.hasActor()) {
                return actors.claimsOf(actors.of(member));
            }
            List<Claim> claims = new ArrayList<>();
            Claim first = member.session.claims;
            for (Claim claim = first;
                    claim != null && claims.size() <= EngineLimits.MAX_DEADLOCK_SEARCH;
                    claim = claim.sessionNext == first ? null : claim.sessionNext) {
                claims.add(claim);
            }
            return claims;
        }

        @Override
        public String nameOf(Claim claim) {
            return claim.hasActor() ? actors.of(claim) : claim.session.label;
        }
    }
}
