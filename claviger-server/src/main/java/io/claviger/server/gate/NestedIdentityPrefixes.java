package io.claviger.server.gate;

import io.claviger.server.access.Identity;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * The prefixes of other identities that lie within those of one identity, as {@code billing/} lies within {@code *}. The
 * engine does not know who has written a record, so data under such a prefix counts as that of the narrower identity.
 *
 * @param sorted the prefixes, of which none begins with another
 */
record NestedIdentityPrefixes(List<String> sorted) {
    static NestedIdentityPrefixes of(Identity identity, List<Identity> all, Function<Identity, List<String>> prefixes) {
        List<String> own = prefixes.apply(identity);
        return new NestedIdentityPrefixes(outermost(all.stream()
                .flatMap(other -> prefixes.apply(other).stream())
                .filter(prefix -> !own.contains(prefix) && own.stream().anyMatch(prefix::startsWith))));
    }

    /** Returns the prefixes that begin with no other one, sorted. */
    static List<String> outermost(Stream<String> prefixes) {
        List<String> shortest = new ArrayList<>();
        for (String prefix : prefixes.sorted().toList()) {
            if (shortest.isEmpty() || !prefix.startsWith(shortest.get(shortest.size() - 1))) {
                shortest.add(prefix);
            }
        }
        return shortest;
    }

    /** Returns the prefix with which a name begins; empty if there is none. */
    String prefixOf(String name) {
        int found = Collections.binarySearch(sorted, name);
        int at = found >= 0 ? found : -found - 2;
        return at >= 0 && name.startsWith(sorted.get(at)) ? sorted.get(at) : "";
    }
}
