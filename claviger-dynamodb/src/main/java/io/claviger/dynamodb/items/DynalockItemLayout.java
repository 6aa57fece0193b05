package io.claviger.dynamodb.items;

import static io.claviger.dynamodb.items.AttributeChange.remove;
import static io.claviger.dynamodb.items.AttributeChange.set;
import static io.claviger.dynamodb.items.DynalockRecord.ENDS;
import static io.claviger.dynamodb.items.DynalockRecord.EXPIRES;
import static io.claviger.dynamodb.items.DynalockRecord.PAYLOAD;
import static io.claviger.dynamodb.items.DynalockRecord.VERSION_PATH;
import static io.claviger.dynamodb.items.DynalockRecord.WRITE;
import static io.claviger.dynamodb.items.DynalockRecord.WRITTEN_PATH;

import io.claviger.Capability;
import io.claviger.LockOptions;
import io.claviger.internal.text.ShellWords;
import io.claviger.spi.TimeSource;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The layout of dynalock 1 and 2. A lock is a record like any other, and ends when a client's clock has passed
 * {@code expires}. Clients of dynalock and of Claviger exclude each other.
 *
 * <p><b>Versions.</b> Claviger identifies a grant by the id of its newest write, and never by the version number alone.
 * A release leaves an expired record that keeps its version number, so no version is used twice.
 *
 * <p><b>Takeover.</b> Claviger removes a grant of another Claviger client as in the other layouts: after it has seen
 * the grant unchanged for a whole lease on its own monotonic clock. It removes a grant of a dynalock client when the
 * wall clock has passed {@code expires}, since dynalock writes nothing else about time. For dynalock, a grant of
 * Claviger expires {@link #SKEW_SECONDS} seconds after its lease, so dynalock's clocks may be ahead by that much. A
 * minimum hold time makes {@code expires} later.
 *
 * <p><b>Tokens.</b> They come from a separate item, as in {@link LynkItemLayout}. It has the name of the lock and is in a
 * partition of its own. This item records the grant that allocated the newest token, and the lock records its current grant.
 * A guarded write compares the two. Renewals change neither. But DynamoDB refuses a renewal while a guarded write
 * checks the lock, so the client sends them one at a time.
 */
public final class DynalockItemLayout implements LockItemLayout {
    /** How far the clocks of dynalock's clients may be ahead: 2 s. The second one of them makes up for dynalock's rounding down. */
    public static final long SKEW_SECONDS = 2;

    /** The longest sort key of a table, in bytes. */
    public static final int MAX_NAME_BYTES = 1_024;

    private static final int TOKEN_OFFSET_RANGE = 10_000;

    /** The prefix of a version in a {@link LockItemView} if dynalock wrote the record last. The version number follows. */
    static final String NUMERIC_VERSION_PREFIX = "#";

    private static final AttributePath WRITE_PATH = AttributePath.of(WRITE);
    private static final AttributePath KEY_PATH = AttributePath.of(NativeItemLayout.KEY);
    private static final AttributePath LEASE_PATH = AttributePath.of(NativeItemLayout.LEASE);
    private static final WriteCondition NO_ITEM =
            new WriteCondition.AttributeAbsent(AttributePath.of(DynalockRecord.ID));

    private final TimeSource time;
    private final boolean tokens;
    private final TableAddress address;

    public DynalockItemLayout(TimeSource time, boolean tokens) {
        this(time, tokens, TableAddress.ANY);
    }

    public DynalockItemLayout(TimeSource time, boolean tokens, TableAddress address) {
        this.time = time;
        this.tokens = tokens;
        this.address = address;
    }

    @Override
    public Set<Capability> capabilities() {
        return EnumSet.of(Capability.HAND_OFF, Capability.KEY_VALUE);
    }

    @Override
    public int maxNameBytes() {
        return MAX_NAME_BYTES;
    }

    // ------------------------------------------------------------------------------------------ reading

    @Override
    public LockItemView view(Optional<DynamoItem> found) {
        if (found.isEmpty()) {
            return LockItemView.ABSENT;
        }
        DynamoItem item = found.get();
        Optional<DynalockRecord> read = DynalockRecord.of(item);
        if (read.isEmpty()) {
            return LockItemView.EXTERNAL;
        }
        DynalockRecord known = read.get();
        BigDecimal lease = item.number(NativeItemLayout.LEASE);
        boolean ours = !known.write().isEmpty();
        String version = ours ? known.write() : NUMERIC_VERSION_PREFIX + known.version();
        if (ours && lease != null && !known.isFree()) {
            return single(
                    version,
                    new StoredGrant(
                            "",
                            version,
                            SecondsConverter.toNanos(lease),
                            1,
                            0,
                            item.text(NativeItemLayout.HOST, ""),
                            item.text(NativeItemLayout.ACTOR, ""),
                            item.longValue(NativeItemLayout.TAKEN_UNTIL, 0),
                            item.longValue(NativeItemLayout.LEASE_ENDS, 0),
                            lease.signum() > 0 && !isHandedOff(item, version)));
        } else if (known.isFree() || item.longValue(EXPIRES, Long.MAX_VALUE) < nowSeconds()) {
            return new LockItemView(LockItemView.ItemKind.SINGLE, version, 1, 0, List.of());
        } else if (known.endsMillis() == Long.MAX_VALUE) {
            return LockItemView.external(String.valueOf(known.version()));
        }
        // Dynalock writes no lease, only the end by the wall clock. So watching the record for some time never proves
        // that it ended.
        return single(version, new StoredGrant("", version, LockOptions.MAX_LEASE.toNanos(), 1, 0, "", ""));
    }

    /**
     * Returns whether a grant is parked under a ticket. A holder can have an empty label too, but its version either is
     * newer than its key, or has the mark of a token allocation.
     */
    private static boolean isHandedOff(DynamoItem item, String version) {
        return item.text(NativeItemLayout.HOST, "").isEmpty()
                && version.equals(item.text(NativeItemLayout.KEY))
                && !GrantVersionCodec.hasAllocationMark(version);
    }

    private static LockItemView single(String version, StoredGrant grant) {
        return new LockItemView(LockItemView.ItemKind.SINGLE, version, 1, 0, List.of(grant));
    }

    @Override
    public String externalItemMessage(String name, LockItemView external) {
        String item = "the item '" + name + "' of the table is ";
        String advice = ", so it is left alone. Lock another name, or open another partition";
        if (external.version().isEmpty()) {
            return item + "no record of the layout dynalock" + advice;
        }
        String delete = "claviger kv delete --url " + ShellWords.word(address.withLayout("dynalock")) + " --if-version "
                + external.version();
        return item + "a record that never ends" + advice
                + ShellWords.commandInSentence(delete, name)
                        .map(command ->
                                ". If the record is not wanted, this command deletes it, unless it has changed: "
                                        + command)
                        .orElse("");
    }

    // ------------------------------------------------------------------------------------------ writing

    @Override
    public ConditionalItemWrite acquire(
            DynamoLockClaim claim, @Nullable LockItemView lastView, List<GrantReference> replaced) {
        List<WriteCondition> alternatives = new ArrayList<>();
        alternatives.add(NO_ITEM);
        WriteCondition ended = WriteCondition.all(
                new WriteCondition.LessThan(AttributePath.of(EXPIRES), nowSeconds()),
                new WriteCondition.GreaterThan(VERSION_PATH, 0),
                new WriteCondition.LessThan(VERSION_PATH, DynalockRecord.MAX_VERSION),
                WriteCondition.any(DynalockRecord.isNotOurs(), new WriteCondition.AttributeAbsent(LEASE_PATH)));
        // A late copy of this write must have no effect after its grant was released.
        alternatives.add(
                WriteCondition.all(WriteCondition.any(isFree(), ended), NativeItemLayout.isNotOf(claim.version())));
        for (GrantReference grantRef : replaced) {
            alternatives.add(hasVersionIn(grantRef.versions()));
        }
        List<AttributeChange> changes = grantChanges(claim);
        changes.add(NativeItemLayout.takenUntil(claim));
        return ConditionalItemWrite.update(claim.name(), changes, new WriteCondition.AnyOf(alternatives));
    }

    private static WriteCondition isFree() {
        return WriteCondition.all(
                new WriteCondition.EqualTo(AttributePath.of(ENDS), BigDecimal.ZERO), DynalockRecord.isOurs());
    }

    private static WriteCondition hasVersionIn(List<String> versions) {
        List<String> writes = versions.stream()
                .filter(each -> !each.startsWith(NUMERIC_VERSION_PREFIX))
                .toList();
        List<WriteCondition> alternatives = new ArrayList<>();
        if (!writes.isEmpty()) {
            alternatives.add(WriteCondition.all(WriteCondition.in(WRITE_PATH, writes), DynalockRecord.isOurs()));
        }
        for (String version : versions) {
            if (version.startsWith(NUMERIC_VERSION_PREFIX)) {
                alternatives.add(new WriteCondition.EqualTo(
                        VERSION_PATH, new BigDecimal(version.substring(NUMERIC_VERSION_PREFIX.length()))));
            }
        }
        return new WriteCondition.AnyOf(alternatives);
    }

    /** Returns the changes that every write makes. The version number always goes up by one, over releases and deletions too. */
    private List<AttributeChange> versionChanges(String version) {
        long first = time.wallMillis();
        List<AttributeChange> changes = new ArrayList<>();
        changes.add(new AttributeChange.Increment(VERSION_PATH, first));
        changes.add(new AttributeChange.Increment(WRITTEN_PATH, VERSION_PATH, first));
        changes.add(set(WRITE, version));
        return changes;
    }

    private List<AttributeChange> grantChanges(DynamoLockClaim claim) {
        List<AttributeChange> changes = newGrantChanges(claim);
        changes.add(remove(PAYLOAD));
        changes.add(remove(DynalockRecord.FORM));
        return changes;
    }

    private List<AttributeChange> newGrantChanges(DynamoLockClaim claim) {
        List<AttributeChange> changes = leaseChanges(claim);
        changes.add(set(NativeItemLayout.KEY, claim.version()));
        return changes;
    }

    private List<AttributeChange> leaseChanges(DynamoLockClaim claim) {
        List<AttributeChange> changes = versionChanges(claim.version());
        changes.add(set(EXPIRES, expiresSeconds(claim)));
        changes.add(remove(ENDS));
        changes.add(NativeItemLayout.leaseEnds(AttributePath.of(NativeItemLayout.LEASE_ENDS), claim));
        changes.add(set(NativeItemLayout.LEASE, SecondsConverter.ofNanos(claim.leaseNanos())));
        changes.add(set(NativeItemLayout.HOST, claim.label()));
        changes.add(
                claim.actor().isEmpty() ? remove(NativeItemLayout.ACTOR) : set(NativeItemLayout.ACTOR, claim.actor()));
        return changes;
    }

    /** Returns {@code expires} of a grant. Dynalock's clients compare it with their current time, rounded down to a second. */
    private BigDecimal expiresSeconds(DynamoLockClaim claim) {
        long lease = time.wallMillis() + TimeUnit.NANOSECONDS.toMillis(claim.leaseNanos()) + 1;
        return DynalockRecord.secondsUp(Math.max(lease, claim.takenUntilMillis()))
                .add(BigDecimal.valueOf(SKEW_SECONDS - 1));
    }

    private long nowSeconds() {
        return TimeUnit.MILLISECONDS.toSeconds(time.wallMillis());
    }

    @Override
    public ConditionalItemWrite renew(DynamoLockClaim renewed, GrantReference grantRef) {
        return ConditionalItemWrite.update(renewed.name(), leaseChanges(renewed), hasVersionIn(grantRef.versions()));
    }

    @Override
    public ConditionalItemWrite release(
            String name, LockItemView lastView, List<GrantReference> grantRefs, String version) {
        List<AttributeChange> changes = versionChanges(version);
        changes.add(set(EXPIRES, DynalockRecord.longAgo(time.wallMillis())));
        changes.add(set(ENDS, BigDecimal.ZERO));
        for (String attribute : List.of(
                NativeItemLayout.LEASE,
                NativeItemLayout.LEASE_ENDS,
                NativeItemLayout.HOST,
                NativeItemLayout.ACTOR,
                NativeItemLayout.TAKEN_UNTIL,
                PAYLOAD)) {
            changes.add(remove(attribute));
        }
        List<String> versions = new ArrayList<>();
        grantRefs.forEach(grantRef -> versions.addAll(grantRef.versions()));
        return ConditionalItemWrite.update(name, changes, hasVersionIn(versions));
    }

    /** A hand-off gives the grant a new key. From then on the old grant guards no write (K3). */
    @Override
    public ConditionalItemWrite park(DynamoLockClaim parked, GrantReference grantRef) {
        return ConditionalItemWrite.update(parked.name(), newGrantChanges(parked), hasVersionIn(grantRef.versions()));
    }

    @Override
    public ConditionalItemWrite adopt(DynamoLockClaim claim, GrantReference parked, @Nullable LockItemView lastView) {
        return ConditionalItemWrite.update(claim.name(), grantChanges(claim), hasVersionIn(parked.versions()));
    }

    @Override
    public String handOffText(String name, String ticket, LockOptions options) {
        return NativeItemLayout.textOf(name, ticket, options);
    }

    @Override
    public ParsedHandOff parseHandOff(String text) {
        return NativeItemLayout.readText(text);
    }

    // ------------------------------------------------------------------------------------------ tokens

    @Override
    public Optional<String> counterKey(String name) {
        return tokens ? Optional.of(RESERVED + name) : Optional.empty();
    }

    /** The condition protects an item that is not a token counter. */
    @Override
    public ConditionalItemWrite allocateToken(String counterKey, DynamoLockClaim grant, long seen) {
        NextToken next = NextToken.after(seen, grant.clockMillis(time.wallMillis()) + offset(counterKey));
        return ConditionalItemWrite.update(
                counterKey,
                List.of(
                        next.change(),
                        set(NativeItemLayout.KEY, grant.version()),
                        set(EXPIRES, NativeItemLayout.expiryAfterLease(time, grant.leaseNanos()))),
                WriteCondition.any(NO_ITEM, NativeItemLayout.canAllocate(grant.version(), next)));
    }

    @Override
    public ConditionalItemWrite refreshCounter(String counterKey, String grant, long leaseNanos) {
        return NativeItemLayout.extendExpiry(
                counterKey, grant, EXPIRES, NativeItemLayout.expiryAfterLease(time, leaseNanos));
    }

    /**
     * Returns an offset that differs for most names. So two locks rarely allocate the same first token in the same
     * millisecond, and a token of one lock is not mistaken for that of the other.
     */
    private static int offset(String counterKey) {
        return Math.floorMod(counterKey.hashCode(), TOKEN_OFFSET_RANGE);
    }

    /** Requires that this very grant is held: it was neither released nor parked. */
    public static WriteCondition isHeld(String grant) {
        return WriteCondition.all(
                new WriteCondition.EqualTo(KEY_PATH, grant),
                DynalockRecord.isOurs(),
                new WriteCondition.AttributePresent(LEASE_PATH));
    }
}
