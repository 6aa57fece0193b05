package io.claviger.engine;

/**
 * The state of a record of the key-value store, at one index.
 *
 * @param key the key of the record
 * @param value the value of the record
 * @param version the index of the command that wrote it. The version of a key never goes back, even over deletion and
 *     expiry
 * @param leftNanos the time until the record expires; {@link Long#MAX_VALUE} if it never expires
 */
public record RecordView(String key, Bytes value, long version, long leftNanos) {
    /** Returns the memory of this record, as in {@link EngineLimits#MAX_RECORD_BYTES}. */
    public long bytes() {
        return RecordState.size(key, value);
    }
}
