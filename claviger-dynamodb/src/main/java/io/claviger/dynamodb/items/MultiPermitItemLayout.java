package io.claviger.dynamodb.items;

import static io.claviger.dynamodb.items.AttributeChange.remove;
import static io.claviger.dynamodb.items.AttributeChange.set;

import io.claviger.spi.TimeSource;
import java.math.BigDecimal;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Stores names with several permits: one item with a map of grants. A write that adds or removes a grant requires that
 * the item's version is unchanged, so the sum of the permits is exact (S10). A renewal only changes the version of its
 * grant, and does not disturb other clients.
 */
public final class MultiPermitItemLayout {
    public static final String CAPACITY = "capacity";
    public static final String GRANTS = "grants";
    static final List<String> ATTRIBUTES = List.of(CAPACITY, GRANTS);

    static final String VERSION = "version";
    static final String LEASE = "lease";
    private static final String PERMITS = "permits";
    static final String TOKEN = "token";
    static final String HOST = "host";
    private static final String ACTOR = "actor";

    /** The size of the attribute names, numbers and versions of an item, and of each grant in it. */
    private static final int ITEM_BYTES = 170;

    private static final int GRANT_BYTES = 112;
    private static final int TAKEN_UNTIL_BYTES = 25;

    private final TimeSource time;

    MultiPermitItemLayout(TimeSource time) {
        this.time = time;
    }

    /** Estimates the size that DynamoDB bills for an item, apart from its grants. */
    public static int bytesWithoutGrants(String name) {
        return ITEM_BYTES + utf8Bytes(name);
    }

    /** Estimates the size that a grant adds to its item. */
    public static int bytes(StoredGrant grant) {
        return GRANT_BYTES
                + utf8Bytes(grant.slot() + grant.label() + (grant.actor().isEmpty() ? "" : ACTOR + grant.actor()))
                + (grant.takenUntilMillis() == 0 ? 0 : TAKEN_UNTIL_BYTES);
    }

    private static int utf8Bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8).length;
    }

    static boolean isShared(DynamoItem item) {
        return item.map(GRANTS) != null;
    }

    /** Reads an item. If a grant in it is malformed, the item counts as external. */
    static LockItemView view(DynamoItem item, String version, long token) {
        DynamoItem all = Objects.requireNonNull(item.map(GRANTS));
        List<StoredGrant> grants = new ArrayList<>();
        for (String slot : all.attributes().keySet()) {
            StoredGrant grant = grant(slot, all.map(slot));
            if (grant == null) {
                return LockItemView.EXTERNAL;
            }
            grants.add(grant);
        }
        long capacity = item.longValue(CAPACITY, 0);
        if (capacity < 1 || capacity > Integer.MAX_VALUE) {
            return LockItemView.EXTERNAL;
        }
        return new LockItemView(LockItemView.ItemKind.SHARED, version, (int) capacity, token, grants);
    }

    private static @Nullable StoredGrant grant(String slot, @Nullable DynamoItem grant) {
        if (grant == null) {
            return null;
        }
        String version = grant.text(VERSION);
        BigDecimal lease = grant.number(LEASE);
        long permits = grant.longValue(PERMITS, 0);
        long token = grant.longValue(TOKEN, 0);
        if (version == null
                || lease == null
                || permits < 1
                || permits > Integer.MAX_VALUE
                || !NativeItemLayout.isToken(token)) {
            return null;
        }
        return new StoredGrant(
                slot,
                version,
                SecondsConverter.toNanos(lease),
                (int) permits,
                token,
                grant.text(HOST, ""),
                grant.text(ACTOR, ""),
                grant.longValue(NativeItemLayout.TAKEN_UNTIL, 0),
                grant.longValue(NativeItemLayout.LEASE_ENDS, 0),
                NativeItemLayout.mayGuardWrites(lease, version));
    }

    ConditionalItemWrite acquire(
            DynamoLockClaim claim, @Nullable LockItemView lastView, List<GrantReference> replaced) {
        LockItemView item = lastView == null ? LockItemView.ABSENT : lastView;
        long token = nextToken(item, claim);
        List<AttributeChange> changes = new ArrayList<>(List.of(
                set(NativeItemLayout.VERSION, claim.version()),
                set(NativeItemLayout.KEY, claim.version()),
                set(NativeItemLayout.LEASE, SecondsConverter.ofNanos(claim.leaseNanos())),
                set(NativeItemLayout.TOKEN, BigDecimal.valueOf(token)),
                set(CAPACITY, BigDecimal.valueOf(claim.capacity())),
                remove(NativeItemLayout.EXPIRES)));
        DynamoItem grant = grant(claim, token);
        if (item.kind() != LockItemView.ItemKind.SHARED) {
            changes.add(set(GRANTS, new DynamoItem(Map.of(claim.slot(), grant))));
            changes.add(remove(NativeItemLayout.HOST));
            changes.add(remove(NativeItemLayout.ACTOR));
            changes.add(remove(NativeItemLayout.TAKEN_UNTIL));
            changes.add(remove(NativeItemLayout.LEASE_ENDS));
        } else {
            changes.add(new AttributeChange.Set(AttributePath.of(GRANTS, claim.slot()), grant));
            present(item, replaced)
                    .forEach(removed ->
                            changes.add(new AttributeChange.Remove(AttributePath.of(GRANTS, removed.slot()))));
        }
        return ConditionalItemWrite.update(claim.name(), changes, unchanged(item, replaced));
    }

    /** Follows the clock like {@link NextToken}. The version in the write's condition shows that the counter is unchanged. */
    private long nextToken(LockItemView item, DynamoLockClaim claim) {
        return 1 + Math.max(item.token(), claim.clockMillis(time.wallMillis()));
    }

    private static DynamoItem grant(DynamoLockClaim claim, long token) {
        Map<String, Object> grant = new LinkedHashMap<>();
        grant.put(VERSION, claim.version());
        grant.put(LEASE, SecondsConverter.ofNanos(claim.leaseNanos()));
        grant.put(PERMITS, BigDecimal.valueOf(claim.permits()));
        grant.put(TOKEN, BigDecimal.valueOf(token));
        grant.put(HOST, claim.label());
        if (!claim.actor().isEmpty()) {
            grant.put(ACTOR, claim.actor());
        }
        if (claim.takenUntilMillis() != 0) {
            grant.put(NativeItemLayout.TAKEN_UNTIL, BigDecimal.valueOf(claim.takenUntilMillis()));
        }
        if (claim.leaseEndsMillis() != 0) {
            grant.put(NativeItemLayout.LEASE_ENDS, BigDecimal.valueOf(claim.leaseEndsMillis()));
        }
        return new DynamoItem(grant);
    }

    /** Requires that no grant was added or removed since the item was read, and that the replaced grants were not renewed. */
    static WriteCondition unchanged(LockItemView lastView, List<GrantReference> replaced) {
        if (lastView.kind() == LockItemView.ItemKind.ABSENT) {
            return new WriteCondition.AttributeAbsent(AttributePath.of(DynamoLockTable.KEY));
        }
        List<WriteCondition> all = new ArrayList<>();
        if (lastView.kind() == LockItemView.ItemKind.SHARED || lastView.grants().isEmpty()) {
            all.add(new WriteCondition.EqualTo(AttributePath.of(NativeItemLayout.VERSION), lastView.version()));
        }
        for (GrantReference removed : present(lastView, replaced)) {
            AttributePath version = removed.slot().isEmpty()
                    ? AttributePath.of(NativeItemLayout.VERSION)
                    : AttributePath.of(GRANTS, removed.slot(), VERSION);
            all.add(WriteCondition.in(version, removed.versions()));
        }
        return new WriteCondition.AllOf(all);
    }

    /** Whether the item has only grants that may be removed. */
    static boolean isFreeWithout(LockItemView lastView, List<GrantReference> replaced) {
        return lastView.grants().stream()
                .allMatch(grant ->
                        replaced.stream().anyMatch(grantRef -> grantRef.slot().equals(grant.slot())));
    }

    private static List<GrantReference> present(LockItemView lastView, List<GrantReference> grantRefs) {
        return grantRefs.stream()
                .filter(grantRef -> lastView.grants().stream()
                        .anyMatch(grant -> grant.slot().equals(grantRef.slot())))
                .toList();
    }

    static ConditionalItemWrite renew(DynamoLockClaim renewed, GrantReference grantRef) {
        AttributePath path = AttributePath.of(GRANTS, grantRef.slot(), VERSION);
        return ConditionalItemWrite.update(
                renewed.name(),
                List.of(
                        new AttributeChange.Set(path, renewed.version()),
                        new AttributeChange.Set(
                                AttributePath.of(GRANTS, grantRef.slot(), LEASE),
                                SecondsConverter.ofNanos(renewed.leaseNanos())),
                        leaseEnds(renewed)),
                WriteCondition.in(path, grantRef.versions()));
    }

    private static AttributeChange leaseEnds(DynamoLockClaim claim) {
        return NativeItemLayout.leaseEnds(AttributePath.of(GRANTS, claim.slot(), NativeItemLayout.LEASE_ENDS), claim);
    }

    ConditionalItemWrite release(String name, LockItemView lastView, List<GrantReference> grantRefs, String version) {
        List<GrantReference> toRemove = present(lastView, grantRefs);
        List<AttributeChange> changes = new ArrayList<>();
        changes.add(set(NativeItemLayout.VERSION, version));
        toRemove.forEach(removed -> changes.add(new AttributeChange.Remove(AttributePath.of(GRANTS, removed.slot()))));
        if (toRemove.size() == lastView.grants().size()) {
            changes.add(set(NativeItemLayout.LEASE, BigDecimal.ZERO));
            changes.add(set(NativeItemLayout.EXPIRES, NativeItemLayout.expiryAfterRelease(time)));
        }
        return ConditionalItemWrite.update(name, changes, unchanged(lastView, grantRefs));
    }

    static ConditionalItemWrite park(DynamoLockClaim parked, GrantReference grantRef) {
        AttributePath version = AttributePath.of(GRANTS, grantRef.slot(), VERSION);
        return ConditionalItemWrite.update(
                parked.name(),
                List.of(
                        new AttributeChange.Set(version, parked.version()),
                        new AttributeChange.Set(
                                AttributePath.of(GRANTS, grantRef.slot(), LEASE),
                                SecondsConverter.ofNanos(parked.leaseNanos())),
                        leaseEnds(parked),
                        new AttributeChange.Set(AttributePath.of(GRANTS, grantRef.slot(), HOST), parked.label()),
                        new AttributeChange.Remove(AttributePath.of(GRANTS, grantRef.slot(), ACTOR))),
                WriteCondition.in(version, grantRef.versions()));
    }

    ConditionalItemWrite adopt(DynamoLockClaim claim, GrantReference parked, @Nullable LockItemView lastView) {
        LockItemView item = Objects.requireNonNull(lastView);
        long token = nextToken(item, claim);
        return ConditionalItemWrite.update(
                claim.name(),
                List.of(
                        set(NativeItemLayout.VERSION, claim.version()),
                        set(NativeItemLayout.TOKEN, BigDecimal.valueOf(token)),
                        new AttributeChange.Set(AttributePath.of(GRANTS, parked.slot()), grant(claim, token))),
                WriteCondition.all(
                        new WriteCondition.EqualTo(AttributePath.of(NativeItemLayout.VERSION), item.version()),
                        WriteCondition.in(AttributePath.of(GRANTS, parked.slot(), VERSION), parked.versions())));
    }
}
