package io.claviger.dynamodb.items;

import static io.claviger.dynamodb.items.Change.remove;
import static io.claviger.dynamodb.items.Change.set;

import io.claviger.Capability;
import io.claviger.LockOptions;
import io.claviger.backend.EncodedHandOff;
import io.claviger.engine.Limits;
import io.claviger.engine.OwnerKey;
import io.claviger.spi.TimeSource;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Claviger's own layout. If a name has one permit, its item is the grant. After a release the item stays, with
 * {@code leaseDuration} 0 and the newest token. So the next grant can increment the token in the same write.
 * {@link SharedItems} stores names with several permits.
 *
 * <p>The first token of a name is the clock in milliseconds. The table may delete a free item after
 * {@link Layout#KEPT}. By then the clock is ahead of all earlier tokens, since a name is never granted once a
 * millisecond for long. So new tokens are still greater.
 */
public final class NativeLayout implements Layout {
    public static final String VERSION = "versionNumber";
    public static final String LEASE = "leaseDuration";
    public static final String HOST = "hostIdentifier";
    public static final String TOKEN = "fencingToken";
    public static final String ACTOR = "actor";
    public static final String EXPIRES = "expireAt";

    /**
     * The end of the minimum time, during which the permits stay taken even after a release. It is in milliseconds
     * since 1970, by the clock of the client that was granted the lock. A grant without a minimum time lacks this
     * attribute.
     */
    public static final String TAKEN_UNTIL = "takenUntilMillis";

    /** The end of the lease in DynamoDB's own time, unless the lease is renewed; see {@code ServiceClock}. */
    public static final String LEASE_ENDS = "leaseEndsMillis";

    /** The first version of the newest grant. It stays after the release, so that a late copy of the granting write has no effect (S8). */
    public static final String KEY = "grantKey";

    private static final Condition NO_ITEM = new Condition.Absent(Path.of(Table.KEY));

    private final TimeSource time;
    private final SharedItems shared;

    public NativeLayout(TimeSource time) {
        this.time = time;
        this.shared = new SharedItems(time);
    }

    @Override
    public Set<Capability> capabilities() {
        return EnumSet.of(Capability.SEMAPHORES, Capability.READ_WRITE_LOCKS, Capability.HAND_OFF);
    }

    @Override
    public int maxNameBytes() {
        return MAX_KEY_BYTES;
    }

    @Override
    public View view(Optional<Item> found) {
        if (found.isEmpty()) {
            return View.NOTHING;
        }
        Item item = found.get();
        String version = item.text(VERSION);
        BigDecimal lease = item.number(LEASE);
        long token = item.whole(TOKEN, 0);
        if (version == null || lease == null || !isToken(token) || (lease.signum() == 0 && !isToken(token + 1))) {
            return View.FOREIGN;
        }
        if (SharedItems.isShared(item)) {
            return SharedItems.view(item, version, token);
        }
        List<StoredGrant> grants = lease.signum() == 0 && !item.has(TAKEN_UNTIL)
                ? List.of()
                : List.of(new StoredGrant(
                        "",
                        version,
                        Seconds.toNanos(lease),
                        1,
                        token,
                        item.text(HOST, ""),
                        item.text(ACTOR, ""),
                        item.whole(TAKEN_UNTIL, 0),
                        item.whole(LEASE_ENDS, 0)));
        return new View(View.Kind.SINGLE, version, 1, token, grants);
    }

    @Override
    public String foreign(String name) {
        return "the item '" + name
                + "' of the table is no lock of the layout native, so it is left alone; lock another name, or open"
                + " the table with the layout that it has";
    }

    @Override
    public Optional<String> tokenItem(String name) {
        return Optional.empty();
    }

    @Override
    public Write drawToken(String tokenItem, String grant, long leaseNanos) {
        throw new IllegalStateException("the item of a grant has its token");
    }

    @Override
    public Write keepCounter(String tokenItem, String grant, long leaseNanos) {
        throw new IllegalStateException("the item of a grant has its token");
    }

    @Override
    public Write acquire(Claim claim, @Nullable View seen, List<Holding> replaced) {
        if (!claim.slot().isEmpty()) {
            return shared.acquire(claim, seen, replaced);
        }
        List<Condition> ways = new ArrayList<>(List.of(NO_ITEM, isReleased(claim)));
        List<String> versions = new ArrayList<>();
        replaced.stream()
                .filter(holding -> holding.slot().isEmpty())
                .forEach(holding -> versions.addAll(holding.versions()));
        if (!versions.isEmpty()) {
            ways.add(Condition.in(Path.of(VERSION), versions));
        }
        if (seen != null && seen.kind() == View.Kind.SHARED && SharedItems.isFreeWithout(seen, replaced)) {
            ways.add(SharedItems.unchanged(seen, replaced));
        }
        List<Change> changes = new ArrayList<>(granted(claim));
        changes.add(takenUntil(claim));
        SharedItems.ATTRIBUTES.forEach(attribute -> changes.add(remove(attribute)));
        return Write.update(claim.name(), changes, new Condition.Any(ways));
    }

    /** Requires a free item of this layout whose last grant was not this claim. An item of lynk can have a lease of 0, but has no token. */
    private static Condition isReleased(Claim claim) {
        return Condition.all(
                new Condition.Is(Path.of(LEASE), BigDecimal.ZERO),
                new Condition.Absent(Path.of(TAKEN_UNTIL)),
                canCountUp(),
                new Condition.IsNot(Path.of(KEY), claim.version()));
    }

    /** Whether a number can be a token. */
    public static boolean isToken(long number) {
        return number > 0 && number < Limits.MAX_NUMBER;
    }

    /** Requires a token that can be incremented. */
    private static Condition canCountUp() {
        return Condition.all(
                new Condition.Above(Path.of(TOKEN), 0), new Condition.Below(Path.of(TOKEN), Limits.MAX_NUMBER - 1));
    }

    /** Requires a token counter from which this grant has not allocated last. So a repeated allocation has no effect. */
    static Condition canDraw(String grant) {
        return Condition.all(canCountUp(), isNotOf(grant));
    }

    /** Requires an item that records another grant, or none. */
    static Condition isNotOf(String grant) {
        return Condition.any(new Condition.Absent(Path.of(KEY)), new Condition.IsNot(Path.of(KEY), grant));
    }

    /** Returns the changes that make an item the grant of a claim. */
    private List<Change> granted(Claim claim) {
        return List.of(
                set(VERSION, claim.version()),
                set(KEY, claim.version()),
                set(LEASE, Seconds.ofNanos(claim.leaseNanos())),
                leaseEnds(Path.of(LEASE_ENDS), claim),
                set(HOST, claim.label()),
                claim.actor().isEmpty() ? remove(ACTOR) : set(ACTOR, claim.actor()),
                new Change.CountUp(Path.of(TOKEN), time.wallMillis()),
                remove(EXPIRES));
    }

    /** Sets the end of the lease, or removes the attribute if the end is unknown. */
    static Change leaseEnds(Path path, Claim claim) {
        return claim.leaseEndsMillis() == 0
                ? new Change.Remove(path)
                : new Change.Set(path, BigDecimal.valueOf(claim.leaseEndsMillis()));
    }

    /** Sets the end of the minimum time, or removes the attribute if there is none. */
    static Change takenUntil(Claim claim) {
        return claim.takenUntilMillis() == 0
                ? remove(TAKEN_UNTIL)
                : set(TAKEN_UNTIL, BigDecimal.valueOf(claim.takenUntilMillis()));
    }

    @Override
    public Write renew(Claim renewed, Holding holding) {
        if (!holding.slot().isEmpty()) {
            return SharedItems.renew(renewed, holding);
        }
        return Write.update(
                renewed.name(),
                List.of(
                        set(VERSION, renewed.version()),
                        set(LEASE, Seconds.ofNanos(renewed.leaseNanos())),
                        set(HOST, renewed.label()),
                        leaseEnds(Path.of(LEASE_ENDS), renewed)),
                Condition.in(Path.of(VERSION), holding.versions()));
    }

    @Override
    public Write release(String name, View seen, List<Holding> holdings, String version) {
        if (holdings.stream().anyMatch(holding -> !holding.slot().isEmpty())) {
            return shared.release(name, seen, holdings, version);
        }
        List<String> versions = new ArrayList<>();
        holdings.forEach(holding -> versions.addAll(holding.versions()));
        return Write.update(
                name,
                List.of(
                        set(VERSION, version),
                        set(LEASE, BigDecimal.ZERO),
                        remove(ACTOR),
                        remove(TAKEN_UNTIL),
                        remove(LEASE_ENDS),
                        set(EXPIRES, keptUntil(time))),
                Condition.in(Path.of(VERSION), versions));
    }

    @Override
    public String handOffText(String name, String ticket, LockOptions options) {
        return textOf(name, ticket, options);
    }

    static String textOf(String name, String ticket, LockOptions options) {
        return new EncodedHandOff(name, OwnerKey.of(UUID.fromString(ticket)), options).encode();
    }

    @Override
    public HandOff handOff(String text) {
        return readText(text);
    }

    static HandOff readText(String text) {
        EncodedHandOff read = EncodedHandOff.decode(text);
        return new HandOff(read.name(), read.ticket().text(), read.options());
    }

    @Override
    public Write park(Claim parked, Holding holding) {
        if (!holding.slot().isEmpty()) {
            return SharedItems.park(parked, holding);
        }
        List<Change> changes = new ArrayList<>(List.of(
                set(VERSION, parked.version()),
                set(LEASE, Seconds.ofNanos(parked.leaseNanos())),
                leaseEnds(Path.of(LEASE_ENDS), parked),
                set(HOST, parked.label()),
                remove(ACTOR)));
        if (parked.leaseNanos() == 0) {
            changes.add(set(EXPIRES, keptFrom(parked.takenUntilMillis())));
        }
        return Write.update(parked.name(), changes, Condition.in(Path.of(VERSION), holding.versions()));
    }

    @Override
    public Write adopt(Claim claim, Holding parked, @Nullable View seen) {
        if (!parked.slot().isEmpty()) {
            return shared.adopt(claim, parked, seen);
        }
        return Write.update(claim.name(), granted(claim), Condition.in(Path.of(VERSION), parked.versions()));
    }

    /** Returns the time from which the table may delete an item that is released now. */
    static BigDecimal keptUntil(TimeSource time) {
        return keptFrom(time.wallMillis());
    }

    /** Returns the time from which the table may delete the token counter of a lease that begins now. */
    static BigDecimal keptBeyond(TimeSource time, long leaseNanos) {
        return keptFrom(time.wallMillis() + TimeUnit.NANOSECONDS.toMillis(leaseNanos));
    }

    /** Moves the expiry of a grant's token counter, but never back: a late copy of this write has no effect. */
    static Write keep(String tokenItem, String grant, String expiry, BigDecimal until) {
        return Write.update(
                tokenItem,
                List.of(set(expiry, until)),
                Condition.all(
                        new Condition.Is(Path.of(KEY), grant),
                        new Condition.Below(Path.of(expiry), until.longValue())));
    }

    private static BigDecimal keptFrom(long releasedMillis) {
        return BigDecimal.valueOf(releasedMillis / 1_000 + KEPT.toSeconds());
    }
}
