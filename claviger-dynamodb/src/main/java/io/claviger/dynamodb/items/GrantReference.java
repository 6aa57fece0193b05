package io.claviger.dynamodb.items;

import java.util.List;

/**
 * Identifies a grant that a write may change or remove, by its slot and its possible versions. It is a grant of this
 * client, or an expired grant of another client.
 *
 * @param slot the key of the grant within the item; empty = the grant is the whole item
 * @param versions every version that the grant may have by now
 */
public record GrantReference(String slot, List<String> versions) {
    public GrantReference {
        versions = List.copyOf(versions);
    }

    public boolean matches(StoredGrant grant) {
        return slot.equals(grant.slot()) && versions.contains(grant.version());
    }

    /** Returns the same grant after a revocation. */
    public GrantReference revoked() {
        return new GrantReference(
                slot,
                versions.stream().map(version -> StoredGrant.REVOKED + version).toList());
    }
}
