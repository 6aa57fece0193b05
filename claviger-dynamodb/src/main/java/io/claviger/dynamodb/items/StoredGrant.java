package io.claviger.dynamodb.items;

import java.util.List;

/**
 * A grant as it is stored in an item.
 *
 * @param slot the key of the grant within the item; empty = the grant is the whole item
 * @param version changed by every write of the holder; a write to the grant must name the current version
 * @param leaseNanos how long another client must see the version unchanged before it may remove the grant; 0 = the
 *     grant has ended
 * @param token the fencing token; 0 = none
 * @param label the holder, as text for people; empty while the grant is handed off
 * @param actor the job or thread that the lock is for; empty = not given
 * @param takenUntilMillis the end of the minimum hold time by the wall clock; 0 = there is none
 * @param leaseEndsMillis the end of the lease in DynamoDB's time; 0 = unknown
 * @param guardsWrites whether the grant may have a holder that writes records under it
 */
public record StoredGrant(
        String slot,
        String version,
        long leaseNanos,
        int permits,
        long token,
        String label,
        String actor,
        long takenUntilMillis,
        long leaseEndsMillis,
        boolean guardsWrites) {

    /** Begins the version of a revoked grant. Its previous version follows; see {@link NativeItemLayout#revoke}. */
    static final String REVOKED = "revoked:";

    public StoredGrant {
        takenUntilMillis = Math.max(0, takenUntilMillis);
        leaseEndsMillis = Math.max(0, leaseEndsMillis);
    }

    /** Creates a grant that guards no writes, without a minimum hold time or a known end of its lease. */
    public StoredGrant(
            String slot, String version, long leaseNanos, int permits, long token, String label, String actor) {
        this(slot, version, leaseNanos, permits, token, label, actor, 0, 0, /* guardsWrites= */ false);
    }

    /** Returns the same grant after a renewal. */
    public StoredGrant withVersion(String other) {
        return new StoredGrant(
                slot, other, leaseNanos, permits, token, label, actor, takenUntilMillis, 0, guardsWrites);
    }

    public boolean isRevoked() {
        return version.startsWith(REVOKED);
    }

    /** Returns whether a client of lynk or dynalock has written this grant. Those store no times and allocate no token. */
    public boolean isOfOriginalClient() {
        boolean isHandedOff = label.isEmpty() && !version.startsWith(DynalockItemLayout.NUMERIC_VERSION_PREFIX);
        return leaseEndsMillis == 0
                && takenUntilMillis == 0
                && !isHandedOff
                && !GrantVersionCodec.hasAllocationMark(version);
    }

    /** Returns a reference to this version of the grant. */
    public GrantReference reference() {
        return new GrantReference(slot, List.of(version));
    }
}
