package io.claviger.dynamodb.items;

import static io.claviger.dynamodb.items.AttributeChange.remove;
import static io.claviger.dynamodb.items.AttributeChange.set;

import io.claviger.Capability;
import io.claviger.LockOptions;
import io.claviger.spi.TimeSource;
import java.math.BigDecimal;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The layout of lynk 0.1 to 0.3. A held lock is an item with lynk's four attributes; a free lock has no item. Clients
 * of lynk and of Claviger exclude each other.
 *
 * <p><b>Tokens.</b> A release deletes the item, so the item cannot keep a token. After a grant, the client allocates a
 * token from a separate item, the token counter. The token counts only if its response arrives before the grant's
 * deadline. Until then no other client can take the lock over, so every later holder allocates a greater token.
 *
 * <p><b>End of the lease.</b> The item has no attribute for the end of the lease in DynamoDB's time, so the version
 * contains it; see {@link GrantVersionCodec}.
 *
 * <p><b>Minimum hold time.</b> Clients of lynk do not know it. So while it runs, {@code leaseDuration} is the rest of
 * the minimum hold time. The holder's own lease is in another attribute, which lynk ignores.
 */
public final class LynkItemLayout implements LockItemLayout {
    private static final WriteCondition NO_ITEM =
            new WriteCondition.AttributeAbsent(AttributePath.of(DynamoLockTable.KEY));
    private static final AttributePath VERSION = AttributePath.of(NativeItemLayout.VERSION);

    /** The holder's lease, if {@code leaseDuration} is the rest of a minimum hold time. */
    private static final String OWN_LEASE = "holderLease";

    /** Separates the label from the actor in {@code hostIdentifier}. Only people read that attribute. */
    private static final String ACTOR_SEPARATOR = " for ";

    private final TimeSource time;
    private final boolean tokens;
    private final TableAddress address;

    public LynkItemLayout(TimeSource time, boolean tokens) {
        this(time, tokens, TableAddress.ANY);
    }

    public LynkItemLayout(TimeSource time, boolean tokens, TableAddress address) {
        this.time = time;
        this.tokens = tokens;
        this.address = address;
    }

    @Override
    public Set<Capability> capabilities() {
        return EnumSet.of(Capability.HAND_OFF);
    }

    @Override
    public int maxNameBytes() {
        return MAX_KEY_BYTES - RESERVED.getBytes(StandardCharsets.UTF_8).length;
    }

    @Override
    public LockItemView view(Optional<DynamoItem> found) {
        if (found.isEmpty()) {
            return LockItemView.ABSENT;
        }
        DynamoItem item = found.get();
        String version = item.text(NativeItemLayout.VERSION);
        BigDecimal lease = item.number(NativeItemLayout.LEASE);
        if (version == null || version.isEmpty() || lease == null) {
            return LockItemView.EXTERNAL;
        }
        if (item.has(NativeItemLayout.TOKEN)) {
            // A lock of the layout native.
            return LockItemView.external(version);
        }
        String host = item.text(NativeItemLayout.HOST, "");
        int end = host.lastIndexOf(ACTOR_SEPARATOR);
        String label = end < 0 ? host : host.substring(0, end);
        String actor = end < 0 ? "" : host.substring(end + ACTOR_SEPARATOR.length());
        BigDecimal own = item.number(OWN_LEASE);
        long leaseNanos = SecondsConverter.toNanos(own == null ? lease : own);
        long taken = item.longValue(NativeItemLayout.TAKEN_UNTIL, 0);
        StoredGrant grant = new StoredGrant(
                "",
                version,
                leaseNanos,
                1,
                0,
                label,
                actor,
                taken,
                GrantVersionCodec.leaseEndsMillis(version),
                /* guardsWrites= */ false);
        return new LockItemView(LockItemView.ItemKind.SINGLE, version, 1, 0, List.of(grant));
    }

    @Override
    public DynamoLockClaim stamped(DynamoLockClaim claim) {
        if (claim.leaseEndsMillis() == 0) {
            return claim;
        }
        return claim.withVersion(GrantVersionCodec.endingAt(claim.version(), claim.leaseEndsMillis()));
    }

    @Override
    public String externalItemMessage(String name, LockItemView external) {
        if (external.version().isEmpty()) {
            return NativeItemLayout.noLockMessage(name);
        }
        return "the item '" + name
                + "' of the table is a lock of the layout native, not lynk, so it is left alone. If the"
                + " other clients of the table use that layout, use the address " + address.withLayout("native")
                + " too. If a client has only forgotten layout=lynk, correct its address. Then this command deletes the"
                + " item, if it is released: "
                + NativeItemLayout.deleteIfReleasedCommand(address, name, time.wallMillis());
    }

    @Override
    public ConditionalItemWrite acquire(
            DynamoLockClaim claim, @Nullable LockItemView lastView, List<GrantReference> replaced) {
        List<WriteCondition> alternatives = new ArrayList<>(List.of(NO_ITEM));
        if (!replaced.isEmpty()) {
            alternatives.add(new WriteCondition.OneOfValues(VERSION, versions(replaced)));
        }
        return new ConditionalItemWrite(
                ConditionalItemWrite.WriteKind.PUT,
                claim.name(),
                leaseChanges(claim),
                new WriteCondition.AnyOf(alternatives));
    }

    private List<AttributeChange> leaseChanges(DynamoLockClaim claim) {
        List<AttributeChange> changes = new ArrayList<>(List.of(
                set(NativeItemLayout.HOST, host(claim.label(), claim.actor())),
                set(NativeItemLayout.VERSION, claim.version())));
        long lease = claim.leaseNanos();
        if (claim.takenUntilMillis() != 0) {
            changes.add(set(OWN_LEASE, SecondsConverter.ofNanos(lease)));
            changes.add(set(NativeItemLayout.TAKEN_UNTIL, BigDecimal.valueOf(claim.takenUntilMillis())));
            lease = Math.max(lease, TimeUnit.MILLISECONDS.toNanos(claim.takenUntilMillis() - time.wallMillis()));
        }
        changes.add(set(NativeItemLayout.LEASE, SecondsConverter.ofNanos(lease)));
        return changes;
    }

    private static String host(String label, String actor) {
        return actor.isEmpty() ? label : label + ACTOR_SEPARATOR + actor;
    }

    private static List<String> versions(List<GrantReference> grantRefs) {
        List<String> versions = new ArrayList<>();
        grantRefs.forEach(grantRef -> versions.addAll(grantRef.versions()));
        return versions;
    }

    @Override
    public ConditionalItemWrite renew(DynamoLockClaim renewed, GrantReference grantRef) {
        return ConditionalItemWrite.update(
                renewed.name(), leaseChanges(renewed), new WriteCondition.OneOfValues(VERSION, grantRef.versions()));
    }

    @Override
    public ConditionalItemWrite release(
            String name, LockItemView lastView, List<GrantReference> grantRefs, String version) {
        return new ConditionalItemWrite(
                ConditionalItemWrite.WriteKind.DELETE,
                name,
                List.of(),
                new WriteCondition.OneOfValues(VERSION, versions(grantRefs)));
    }

    @Override
    public ConditionalItemWrite park(DynamoLockClaim parked, GrantReference grantRef) {
        List<AttributeChange> changes = leaseChanges(parked);
        if (parked.leaseNanos() == 0) {
            // lynk treats a lock without an item as free. So its clients get this lock as soon as the table's time to
            // live has deleted the item.
            changes.add(set(NativeItemLayout.EXPIRES, DynalockRecord.secondsUp(parked.takenUntilMillis())));
        }
        return ConditionalItemWrite.update(
                parked.name(), changes, new WriteCondition.OneOfValues(VERSION, grantRef.versions()));
    }

    /**
     * Adopts a parked grant. Its minimum hold time continues. At first {@code leaseDuration} is the new holder's lease;
     * the next renewal raises it to the rest of the minimum hold time.
     */
    @Override
    public ConditionalItemWrite adopt(DynamoLockClaim claim, GrantReference parked, @Nullable LockItemView lastView) {
        List<AttributeChange> changes = leaseChanges(claim);
        if (claim.takenUntilMillis() == 0) {
            changes.add(remove(OWN_LEASE));
        }
        return ConditionalItemWrite.update(
                claim.name(), changes, new WriteCondition.OneOfValues(VERSION, parked.versions()));
    }

    @Override
    public String handOffText(String name, String ticket, LockOptions options) {
        return LynkHandOffCodec.write(name, ticket, options);
    }

    @Override
    public ParsedHandOff parseHandOff(String text) {
        return LynkHandOffCodec.read(text);
    }

    // ------------------------------------------------------------------------------------------ tokens

    @Override
    public Optional<String> counterKey(String name) {
        return tokens ? Optional.of(RESERVED + name) : Optional.empty();
    }

    /** The condition protects an item that is not a token counter. */
    @Override
    public ConditionalItemWrite allocateToken(String counterKey, DynamoLockClaim grant, long seen) {
        NextToken next = NextToken.after(seen, grant.clockMillis(time.wallMillis()));
        return ConditionalItemWrite.update(
                counterKey,
                List.of(
                        next.change(),
                        set(NativeItemLayout.KEY, grant.version()),
                        set(NativeItemLayout.EXPIRES, NativeItemLayout.expiryAfterLease(time, grant.leaseNanos()))),
                WriteCondition.any(NO_ITEM, NativeItemLayout.canAllocate(grant.version(), next)));
    }

    @Override
    public ConditionalItemWrite refreshCounter(String counterKey, String grant, long leaseNanos) {
        return NativeItemLayout.extendExpiry(
                counterKey, grant, NativeItemLayout.EXPIRES, NativeItemLayout.expiryAfterLease(time, leaseNanos));
    }
}
