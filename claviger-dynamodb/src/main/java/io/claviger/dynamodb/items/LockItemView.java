package io.claviger.dynamodb.items;

import java.util.List;
import java.util.Optional;

/**
 * The state of a name, read from its item.
 *
 * @param kind the kind of the item
 * @param version changes whenever a grant is added or removed, except when the item is deleted; empty = there is no
 *     item. An external item has one only if it is a lock of another layout, or a record
 * @param capacity the number of permits; meaningless if there are no grants
 * @param token the newest token; 0 = unknown
 * @param grants the grants in the item, including expired ones
 */
public record LockItemView(ItemKind kind, String version, int capacity, long token, List<StoredGrant> grants) {
    public enum ItemKind {
        /** There is no item. */
        ABSENT,
        /** An item with at most one grant, which is the item itself. */
        SINGLE,
        /** An item with several grants, each in its own slot. */
        SHARED,
        /** An item with the same key that does not belong to this layout. It is never changed. */
        EXTERNAL
    }

    public static final LockItemView ABSENT = new LockItemView(ItemKind.ABSENT, "", 1, 0, List.of());
    static final LockItemView EXTERNAL = external("");

    public LockItemView {
        grants = List.copyOf(grants);
    }

    static LockItemView external(String version) {
        return new LockItemView(ItemKind.EXTERNAL, version, 1, 0, List.of());
    }

    /** Returns the grant that a claim has requested, if the item has it. */
    public Optional<StoredGrant> grantOf(DynamoLockClaim claim) {
        return grants.stream().filter(claim::matches).findFirst();
    }

    public boolean has(GrantReference grantRef) {
        return grants.stream().anyMatch(grantRef::matches);
    }

    /** Whether the item has this grant as a revoked one, or its last change was an administrator's removal of it. */
    public boolean showsRevocationOf(GrantReference grantRef) {
        GrantReference revoked = grantRef.revoked();
        return has(revoked) || revoked.versions().contains(version);
    }
}
