package io.claviger.dynamodb.locks;

import io.claviger.LockOptions;
import io.claviger.dynamodb.items.MultiPermitItemLayout;
import io.claviger.dynamodb.items.StoredGrant;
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
        long units = (long) Math.ceil(renewals * Math.ceil((double) bytes / UNIT_BYTES));
        if (present.isEmpty() || units <= MAX_UNITS_PER_SECOND) {
            return Optional.empty();
        }
        return Optional.of("'" + name + "' has " + present.size() + " holders and cannot take this one: their renewals"
                + " would need " + units + " write units a second, but DynamoDB gives a partition "
                + MAX_UNITS_PER_SECOND + ". Use a longer lease, fewer holders, or several names");
    }

    private static double renewalsPerSecond(StoredGrant grant) {
        return grant.leaseNanos() <= 0 || grant.slot().startsWith(MANUAL_PREFIX)
                ? 0
                : DynamoLeaseRenewer.RENEWALS_PER_LEASE * NANOS_PER_SECOND / grant.leaseNanos();
    }
}
