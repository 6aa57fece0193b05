package io.claviger.dynamodb.items;

import static io.claviger.dynamodb.items.Change.remove;
import static io.claviger.dynamodb.items.Change.set;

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
public final class SharedItems {
    public static final String CAPACITY = "capacity";
    public static final String GRANTS = "grants";
    static final List<String> ATTRIBUTES = List.of(CAPACITY, GRANTS);

    private static final String VERSION = "version";
    private static final String LEASE = "lease";
    private static final String PERMITS = "permits";
    private static final String TOKEN = "token";
    private static final String HOST = "host";
    private static final String ACTOR = "actor";

    /** The size of the attribute names, numbers and versions of an item, and of each grant in it. */
    private static final int ITEM_BYTES = 170;

    private static final int GRANT_BYTES = 112;
    private static final int TAKEN_UNTIL_BYTES = 25;

    private final TimeSource time;

    SharedItems(TimeSource time) {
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

    static boolean isShared(Item item) {
        return item.map(GRANTS) != null;
    }

    /** Reads an item. If a grant in it is malformed, the item is foreign. */
    static View view(Item item, String version, long token) {
        Item all = Objects.requireNonNull(item.map(GRANTS));
        List<StoredGrant> grants = new ArrayList<>();
        for (String slot : all.attributes().keySet()) {
            StoredGrant grant = grant(slot, all.map(slot));
            if (grant == null) {
                return View.FOREIGN;
            }
            grants.add(grant);
        }
        long capacity = item.whole(CAPACITY, 0);
        if (capacity < 1 || capacity > Integer.MAX_VALUE) {
            return View.FOREIGN;
        }
        return new View(View.Kind.SHARED, version, (int) capacity, token, grants);
    }

    private static @Nullable StoredGrant grant(String slot, @Nullable Item grant) {
        if (grant == null) {
            return null;
        }
        String version = grant.text(VERSION);
        BigDecimal lease = grant.number(LEASE);
        long permits = grant.whole(PERMITS, 0);
        long token = grant.whole(TOKEN, 0);
        if (version == null
                || lease == null
                || permits < 1
                || permits > Integer.MAX_VALUE
                || !NativeLayout.isToken(token)) {
            return null;
        }
        return new StoredGrant(
                slot,
                version,
                Seconds.toNanos(lease),
                (int) permits,
                token,
                grant.text(HOST, ""),
                grant.text(ACTOR, ""),
                grant.whole(NativeLayout.TAKEN_UNTIL, 0),
                grant.whole(NativeLayout.LEASE_ENDS, 0));
    }

    Write acquire(Claim claim, @Nullable View seen, List<Holding> replaced) {
        View item = seen == null ? View.NOTHING : seen;
        long token = 1 + (item.kind() == View.Kind.NOTHING ? time.wallMillis() : item.token());
        List<Change> changes = new ArrayList<>(List.of(
                set(NativeLayout.VERSION, claim.version()),
                set(NativeLayout.KEY, claim.version()),
                set(NativeLayout.LEASE, Seconds.ofNanos(claim.leaseNanos())),
                set(NativeLayout.TOKEN, BigDecimal.valueOf(token)),
                set(CAPACITY, BigDecimal.valueOf(claim.capacity())),
                remove(NativeLayout.EXPIRES)));
        Item grant = grant(claim, token);
        if (item.kind() != View.Kind.SHARED) {
            changes.add(set(GRANTS, new Item(Map.of(claim.slot(), grant))));
            changes.add(remove(NativeLayout.HOST));
            changes.add(remove(NativeLayout.ACTOR));
            changes.add(remove(NativeLayout.TAKEN_UNTIL));
            changes.add(remove(NativeLayout.LEASE_ENDS));
        } else {
            changes.add(new Change.Set(Path.of(GRANTS, claim.slot()), grant));
            present(item, replaced).forEach(gone -> changes.add(new Change.Remove(Path.of(GRANTS, gone.slot()))));
        }
        return Write.update(claim.name(), changes, unchanged(item, replaced));
    }

    private static Item grant(Claim claim, long token) {
        Map<String, Object> grant = new LinkedHashMap<>();
        grant.put(VERSION, claim.version());
        grant.put(LEASE, Seconds.ofNanos(claim.leaseNanos()));
        grant.put(PERMITS, BigDecimal.valueOf(claim.permits()));
        grant.put(TOKEN, BigDecimal.valueOf(token));
        grant.put(HOST, claim.label());
        if (!claim.actor().isEmpty()) {
            grant.put(ACTOR, claim.actor());
        }
        if (claim.takenUntilMillis() != 0) {
            grant.put(NativeLayout.TAKEN_UNTIL, BigDecimal.valueOf(claim.takenUntilMillis()));
        }
        if (claim.leaseEndsMillis() != 0) {
            grant.put(NativeLayout.LEASE_ENDS, BigDecimal.valueOf(claim.leaseEndsMillis()));
        }
        return new Item(grant);
    }

    /** Requires that no grant was added or removed since the item was read, and that the replaced grants were not renewed. */
    static Condition unchanged(View seen, List<Holding> replaced) {
        if (seen.kind() == View.Kind.NOTHING) {
            return new Condition.Absent(Path.of(Table.KEY));
        }
        List<Condition> all = new ArrayList<>();
        if (seen.kind() == View.Kind.SHARED || seen.grants().isEmpty()) {
            all.add(new Condition.Is(Path.of(NativeLayout.VERSION), seen.version()));
        }
        for (Holding gone : present(seen, replaced)) {
            Path version =
                    gone.slot().isEmpty() ? Path.of(NativeLayout.VERSION) : Path.of(GRANTS, gone.slot(), VERSION);
            all.add(Condition.in(version, gone.versions()));
        }
        return new Condition.All(all);
    }

    /** Whether the item has only grants that may be taken away. */
    static boolean isFreeWithout(View seen, List<Holding> replaced) {
        return seen.grants().stream()
                .allMatch(grant ->
                        replaced.stream().anyMatch(holding -> holding.slot().equals(grant.slot())));
    }

    private static List<Holding> present(View seen, List<Holding> holdings) {
        return holdings.stream()
                .filter(holding ->
                        seen.grants().stream().anyMatch(grant -> grant.slot().equals(holding.slot())))
                .toList();
    }

    static Write renew(Claim renewed, Holding holding) {
        Path path = Path.of(GRANTS, holding.slot(), VERSION);
        return Write.update(
                renewed.name(),
                List.of(
                        new Change.Set(path, renewed.version()),
                        new Change.Set(Path.of(GRANTS, holding.slot(), LEASE), Seconds.ofNanos(renewed.leaseNanos())),
                        leaseEnds(renewed)),
                Condition.in(path, holding.versions()));
    }

    private static Change leaseEnds(Claim claim) {
        return NativeLayout.leaseEnds(Path.of(GRANTS, claim.slot(), NativeLayout.LEASE_ENDS), claim);
    }

    Write release(String name, View seen, List<Holding> holdings, String version) {
        List<Holding> going = present(seen, holdings);
        List<Change> changes = new ArrayList<>();
        changes.add(set(NativeLayout.VERSION, version));
        going.forEach(gone -> changes.add(new Change.Remove(Path.of(GRANTS, gone.slot()))));
        if (going.size() == seen.grants().size()) {
            changes.add(set(NativeLayout.LEASE, BigDecimal.ZERO));
            changes.add(set(NativeLayout.EXPIRES, NativeLayout.keptUntil(time)));
        }
        return Write.update(name, changes, unchanged(seen, holdings));
    }

    static Write park(Claim parked, Holding holding) {
        Path version = Path.of(GRANTS, holding.slot(), VERSION);
        return Write.update(
                parked.name(),
                List.of(
                        new Change.Set(version, parked.version()),
                        new Change.Set(Path.of(GRANTS, holding.slot(), LEASE), Seconds.ofNanos(parked.leaseNanos())),
                        leaseEnds(parked),
                        new Change.Set(Path.of(GRANTS, holding.slot(), HOST), parked.label()),
                        new Change.Remove(Path.of(GRANTS, holding.slot(), ACTOR))),
                Condition.in(version, holding.versions()));
    }

    Write adopt(Claim claim, Holding parked, @Nullable View seen) {
        View item = Objects.requireNonNull(seen);
        long token = item.token() + 1;
        return Write.update(
                claim.name(),
                List.of(
                        set(NativeLayout.VERSION, claim.version()),
                        set(NativeLayout.TOKEN, BigDecimal.valueOf(token)),
                        new Change.Set(Path.of(GRANTS, parked.slot()), grant(claim, token))),
                Condition.all(
                        new Condition.Is(Path.of(NativeLayout.VERSION), item.version()),
                        Condition.in(Path.of(GRANTS, parked.slot(), VERSION), parked.versions())));
    }
}
