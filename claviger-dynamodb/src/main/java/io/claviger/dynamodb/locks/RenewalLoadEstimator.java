package io.claviger.dynamodb.locks;

import io.claviger.LockOptions;
import io.claviger.dynamodb.items.MultiPermitItemLayout;
import io.claviger.dynamodb.items.StoredGrant;
import io.claviger.engine.LimitShares;
import java.util.List;
import java.util.Optional;

/**
 * Estimates the write units that the renewals of an item's grants need. Each renewal pays for the whole item, so the
 * need grows with the square of the holders. Beyond the limit of a partition, DynamoDB throttles all of them.
 */
final class RenewalLoadEstimator {
    /** The write units that DynamoDB gives a partition, and so an item, in a second. */
    static final int MAX_UNITS_PER_SECOND = 1_000;

    private static final int UNIT_BYTES = 1_024;
    private static final double NANOS_PER_SECOND = 1e9;

    /** Begins the key of a grant that is not renewed automatically. The rest of a key is hexadecimal. */
    private static final String MANUAL_PREFIX = "m";

    private RenewalLoadEstimator() {}

    /** Returns the start of a new grant's key, which shows other clients whether to count its renewals. */
    static String slotPrefix(LockOptions options) {
        return options.renewal() == LockOptions.Renewal.AUTOMATIC ? "" : MANUAL_PREFIX;
    }

    /** Returns why an item cannot take one more grant; empty = it can. A single holder is always possible. */
    static Optional<String> overloadReason(String name, List<StoredGrant> present, StoredGrant added) {
        long bytes = (long) MultiPermitItemLayout.bytesWithoutGrants(name) + MultiPermitItemLayout.bytes(added);
        double renewals = renewalsPerSecond(added);
        for (StoredGrant grant : present) {
            bytes += MultiPermitItemLayout.bytes(grant);
            renewals += renewalsPerSecond(grant);
        }
        long units = unitsPerSecond(renewals, bytes);
        if (present.isEmpty() || units <= MAX_UNITS_PER_SECOND) {
            return Optional.empty();
        }
        return Optional.of("'" + name + "' has " + present.size() + " holders and cannot take this one: their renewals"
                + " would need " + units + " write units a second, but DynamoDB gives a partition "
                + MAX_UNITS_PER_SECOND + ". Use a longer lease, fewer holders, or several names");
    }

    /**
     * Returns why an item could not serve all holders of a limit, if they were like this one; empty = it could, or the
     * request has no limit.
     */
    static Optional<String> limitError(DynamoLockRequest request, String label) {
        String name = request.requested.name();
        int limit = LimitShares.limit(request.requested.permits(), request.requested.capacity())
                .orElse(1);
        if (limit == 1) {
            return Optional.empty();
        }
        StoredGrant grant = plannedGrant(request, label);
        long emptyBytes = MultiPermitItemLayout.bytesWithoutGrants(name);
        long grantBytes = MultiPermitItemLayout.bytes(grant);
        int possible = Math.min(limit, AcquireDecision.MAX_GRANTS);
        while (possible > 1
                && unitsPerSecond(possible * renewalsPerSecond(grant), emptyBytes + possible * grantBytes)
                        > MAX_UNITS_PER_SECOND) {
            possible--;
        }
        return possible == limit
                ? Optional.empty()
                : Optional.of("the limit " + limit + " is too large for DynamoDB: '" + name + "' can have " + possible
                        + " holders with this lease. Use a smaller limit"
                        + (limit > AcquireDecision.MAX_GRANTS ? "" : ", a longer lease,") + " or several names");
    }

    /** Returns a grant with the size and the renewals of the one that a request would get. */
    static StoredGrant plannedGrant(DynamoLockRequest request, String label) {
        LockOptions options = request.requested.options();
        return new StoredGrant(
                slotPrefix(options),
                "",
                request.leaseNanos,
                request.requested.permits(),
                0,
                label,
                options.actor().orElse(""));
    }

    private static long unitsPerSecond(double renewalsPerSecond, long itemBytes) {
        return (long) Math.ceil(renewalsPerSecond * Math.ceil((double) itemBytes / UNIT_BYTES));
    }

    private static double renewalsPerSecond(StoredGrant grant) {
        return grant.leaseNanos() <= 0 || grant.slot().startsWith(MANUAL_PREFIX)
                ? 0
                : DynamoLeaseRenewer.RENEWALS_PER_LEASE * NANOS_PER_SECOND / grant.leaseNanos();
    }
}
