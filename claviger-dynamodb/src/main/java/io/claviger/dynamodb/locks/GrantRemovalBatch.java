package io.claviger.dynamodb.locks;

import io.claviger.dynamodb.items.GrantReference;
import io.claviger.dynamodb.items.StoredGrant;
import java.util.ArrayList;
import java.util.List;

/**
 * The grants that one write removes, limited to the length that DynamoDB accepts. An expression has at most 4,096
 * bytes and 300 operators, and an {@code IN} at most 100 values. DynamoDB refuses a longer one at every retry.
 */
final class GrantRemovalBatch {
    /** The maximum number of grants in one write. Each takes about 35 bytes of the condition. */
    static final int MAX_GRANTS = 40;

    /** The maximum number of versions in one write. Each takes 6 bytes, and all of them may be in one {@code IN}. */
    static final int MAX_VERSIONS = 90;

    private final List<GrantReference> grantRefs = new ArrayList<>();
    private int versions;

    /** Adds a grant if there is room for it. */
    void add(GrantReference grantRef) {
        int more = grantRef.versions().size();
        if (grantRefs.size() < MAX_GRANTS && versions + more <= MAX_VERSIONS) {
            grantRefs.add(grantRef);
            versions += more;
        }
    }

    List<GrantReference> holdings() {
        return List.copyOf(grantRefs);
    }

    boolean removes(StoredGrant grant) {
        return grantRefs.stream().anyMatch(grantRef -> grantRef.matches(grant));
    }

    /** Whether this grant was added. */
    boolean has(GrantReference grantRef) {
        return grantRefs.contains(grantRef);
    }
}
