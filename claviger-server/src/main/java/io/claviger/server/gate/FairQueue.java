package io.claviger.server.gate;

import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * A queue that serves the identities round-robin, so that none delays the others with many elements (A6). Has no
 * duplicates.
 */
final class FairQueue<E> {
    private final Function<E, String> identityOf;
    private final Map<String, Set<E>> byIdentity = new LinkedHashMap<>();

    FairQueue(Function<E, String> identityOf) {
        this.identityOf = identityOf;
    }

    boolean isEmpty() {
        return byIdentity.isEmpty();
    }

    /** Adds an element, unless it is already queued. */
    void add(E element) {
        byIdentity
                .computeIfAbsent(identityOf.apply(element), identity -> new LinkedHashSet<>())
                .add(element);
    }

    void remove(E element) {
        byIdentity.computeIfPresent(
                identityOf.apply(element), (identity, own) -> own.remove(element) && own.isEmpty() ? null : own);
    }

    /** Removes the oldest element of the next identity. The queue must not be empty. */
    E take() {
        String identity = byIdentity.keySet().iterator().next();
        Set<E> own = Objects.requireNonNull(byIdentity.remove(identity));
        E oldest = own.iterator().next();
        own.remove(oldest);
        if (!own.isEmpty()) {
            byIdentity.put(identity, own);
        }
        return oldest;
    }

    Stream<E> stream() {
        return byIdentity.values().stream().flatMap(Set::stream);
    }
}
