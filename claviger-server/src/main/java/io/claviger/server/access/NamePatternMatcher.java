package io.claviger.server.access;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/** Matches names against several patterns. A match takes logarithmic time and allocates nothing. Immutable. */
final class NamePatternMatcher {
    private final Set<String> exact;

    /** Sorted, and none begins with another. So only the last one that sorts before a name can be its prefix. */
    private final String[] prefixes;

    NamePatternMatcher(List<Permission> permissions) {
        this.exact = permissions.stream()
                .filter(permission -> !permission.isPrefix())
                .map(Permission::pattern)
                .collect(Collectors.toUnmodifiableSet());
        List<String> sorted = permissions.stream()
                .filter(Permission::isPrefix)
                .map(Permission::stem)
                .sorted()
                .toList();
        List<String> shortest = new ArrayList<>();
        for (String prefix : sorted) {
            if (shortest.isEmpty() || !prefix.startsWith(shortest.get(shortest.size() - 1))) {
                shortest.add(prefix);
            }
        }
        this.prefixes = shortest.toArray(String[]::new);
    }

    boolean contains(String name) {
        return containsAllUnder(name) || exact.contains(name);
    }

    boolean containsAllUnder(String name) {
        int at = Arrays.binarySearch(prefixes, name);
        int before = -at - 2;
        return at >= 0 || (before >= 0 && name.startsWith(prefixes[before]));
    }

    boolean containsAll() {
        return prefixes.length == 1 && prefixes[0].isEmpty();
    }

    boolean isEmpty() {
        return prefixes.length == 0 && exact.isEmpty();
    }
}
