package io.claviger.dynamodb.items;

import io.claviger.engine.EngineLimits;
import java.math.BigDecimal;
import java.util.Optional;

/**
 * A record in the layout of dynalock: a lock, or a record of a {@link io.claviger.kv.KeyValueStore}.
 *
 * <p>Dynalock defines the attributes {@code version}, {@code expires} and {@code payload}. Claviger adds others, which
 * dynalock ignores and does not remove when it writes. So they are valid only while {@code writtenVersion} equals
 * {@code version}, which every write increases by one.
 *
 * @param write the id of the newest write if a Claviger client made it; empty = dynalock did
 * @param isFree whether that newest write deleted the record or released the lock
 * @param endsMillis the end of the record by the wall clock; {@link Long#MAX_VALUE} = never
 */
public record DynalockRecord(long version, String write, boolean isFree, long endsMillis) {
    public static final String ID = "id";
    public static final String NAME = "name";
    public static final String VERSION = "version";
    public static final String EXPIRES = "expires";
    public static final String PAYLOAD = "payload";

    /** The id of the newest write by a Claviger client. A client recognises by it a write whose response was lost. */
    public static final String WRITE = NativeItemLayout.VERSION;

    /** The version number that this write gave the record. */
    public static final String WRITTEN = "writtenVersion";

    /** The exact end of the record, in milliseconds since 1970; 0 = the record was deleted or the lock was released. */
    public static final String ENDS = "endsMillis";

    /** The type of the value in the payload: bytes, text or JSON. */
    public static final String FORM = "form";

    /** The suffix of the partition that has the token counters. The name of the locks' partition stands before it. */
    static final String COUNTER_PARTITION_SUFFIX = "/claviger-fence";

    public static final AttributePath VERSION_PATH = AttributePath.of(VERSION);
    static final AttributePath WRITTEN_PATH = AttributePath.of(WRITTEN);

    /** The {@code expires} of a deleted record lies this far in the past, so that it has expired by every client's clock. */
    private static final long LONG_AGO_SECONDS = 3_600;

    private static final long MILLIS_PER_SECOND = 1_000;

    /** The limit of version numbers. Below it, the next version is a number that every client can represent. */
    static final long MAX_VERSION = EngineLimits.MAX_NUMBER - 1;

    /** Reads an item; empty = the item is not a record, since its version is missing or out of range. */
    public static Optional<DynalockRecord> of(DynamoItem item) {
        BigDecimal version = item.number(VERSION);
        if (version == null
                || version.signum() <= 0
                || version.stripTrailingZeros().scale() > 0
                || version.compareTo(BigDecimal.valueOf(MAX_VERSION)) >= 0) {
            return Optional.empty();
        }
        BigDecimal written = item.number(WRITTEN);
        String write = item.text(WRITE, "");
        boolean ours = !write.isEmpty() && written != null && written.compareTo(version) == 0;
        long byDynalock = inMillis(item.longValue(EXPIRES, Long.MAX_VALUE));
        long ends = ours ? item.longValue(ENDS, byDynalock) : byDynalock;
        return Optional.of(new DynalockRecord(version.longValue(), ours ? write : "", ours && ends == 0, ends));
    }

    private static long inMillis(long seconds) {
        return seconds > Long.MAX_VALUE / MILLIS_PER_SECOND ? Long.MAX_VALUE : Math.max(0, seconds) * MILLIS_PER_SECOND;
    }

    public boolean hasEnded(long nowMillis) {
        return endsMillis <= nowMillis;
    }

    /** Converts a time to whole seconds for {@code expires}, rounded up. */
    public static BigDecimal secondsUp(long millis) {
        return BigDecimal.valueOf(Math.floorDiv(millis + MILLIS_PER_SECOND - 1, MILLIS_PER_SECOND));
    }

    /** Returns the {@code expires} of a record that is deleted now. */
    public static BigDecimal longAgo(long nowMillis) {
        return BigDecimal.valueOf(nowMillis / MILLIS_PER_SECOND - LONG_AGO_SECONDS);
    }

    /** Requires that a Claviger client made the newest write. */
    public static WriteCondition isOurs() {
        return new WriteCondition.AttributesEqual(WRITTEN_PATH, VERSION_PATH);
    }

    /** Requires that there is no record, or that dynalock made the newest write. */
    public static WriteCondition isNotOurs() {
        return WriteCondition.any(
                new WriteCondition.AttributeAbsent(WRITTEN_PATH),
                new WriteCondition.AttributesDiffer(WRITTEN_PATH, VERSION_PATH));
    }
}
