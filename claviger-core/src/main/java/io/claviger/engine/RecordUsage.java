package io.claviger.engine;

/** A number of records, and their memory as in {@link EngineLimits#MAX_RECORD_BYTES}. */
public record RecordUsage(long count, long bytes) {
    /** No records. */
    public static final RecordUsage NONE = new RecordUsage(0, 0);

    /** Returns the sum. */
    public RecordUsage plus(RecordUsage other) {
        return new RecordUsage(count + other.count, bytes + other.bytes);
    }

    /** Returns the difference. */
    public RecordUsage minus(RecordUsage other) {
        return new RecordUsage(count - other.count, bytes - other.bytes);
    }
}
