package io.claviger.engine;

import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;

/**
 * An index of the actor of each claim, and of the claims of each actor. Actors are stored outside the claims, because
 * most claims have no actor and should need no memory for one.
 */
final class ActorClaimIndex {
    // Linked collections, so that no result can depend on the order of hashes. Few claims have an actor, so the memory
    // of the standard collections is acceptable.
    private final Map<OwnerKey, String> names = new LinkedHashMap<>();
    private final Map<String, Set<Claim>> claims = new LinkedHashMap<>();

    void add(Claim claim, String actor) {
        names.put(claim.key(), actor);
        claims.computeIfAbsent(actor, name -> new LinkedHashSet<>()).add(claim);
    }

    void remove(Claim claim) {
        String actor = names.remove(claim.key());
        Set<Claim> all = actor == null ? null : claims.get(actor);
        if (all != null && all.remove(claim) && all.isEmpty()) {
            claims.remove(actor);
        }
    }

    /** Returns the actor of a claim; empty if it has none. */
    String of(Claim claim) {
        return claim.hasActor() ? names.getOrDefault(claim.key(), "") : "";
    }

    /** Returns the claims of an actor. Their order has no meaning. */
    Set<Claim> claimsOf(String actor) {
        return claims.getOrDefault(actor, Set.of());
    }

    int size() {
        return names.size();
    }
}
