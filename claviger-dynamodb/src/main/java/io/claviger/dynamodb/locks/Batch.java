package io.claviger.dynamodb.locks;

import io.claviger.dynamodb.items.GrantReference;
import io.claviger.dynamodb.items.StoredGrant;
import java.util.ArrayList;
import java.util.List;

/**
 * The grants that one write takes away, limited to the length that DynamoDB accepts. An expression has at most 4,096
 * bytes and 300 operators, and an {@code IN} at most 100 values. DynamoDB refuses a longer one at every retry.
 */
final class Batch {
    /** The most grants in one write. Each takes about 35 bytes of the condition. */
    static final int MAX_HOLDINGS = 40;

    /** The most versions in one write. Each takes 6 bytes, and all of them may be in one {@code IN}. */
    static final int MAX_VERSIONS = 90;

    private final List<GrantReference> holdings = new ArrayList<>();
    private int versions;

    /** Adds a grant if there is room for it. */
    void add(GrantReference holding) {
        int more = holding.versions().size();
        if (holdings.size() < MAX_HOLDINGS && versions + more <= MAX_VERSIONS) {
            holdings.add(holding);
            versions += more;
        }
    }

    List<GrantReference> holdings() {
        return List.copyOf(holdings);
    }

    boolean takes(StoredGrant grant) {
        return holdings.stream().anyMatch(holding -> holding.matches(grant));
    }

    /** Whether this grant was added. */
    boolean has(GrantReference holding) {
        return holdings.contains(holding);
    }
}
