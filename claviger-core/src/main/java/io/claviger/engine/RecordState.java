package io.claviger.engine;

/** A record of the key-value store. */
final class RecordState extends Expirable {
    final String key;
    final Bytes value;
    final long version;
    final long endNanos;

    /**
     * Creates a record that expires at the engine time {@code endNanos}; {@link Long#MAX_VALUE} if it never expires.
     */
    RecordState(String key, Bytes value, long version, long endNanos) {
        this.key = key;
        this.value = value;
        this.version = version;
        this.endNanos = endNanos;
    }

    @Override
    long deadlineNanos() {
        return endNanos;
    }

    /** Returns the approximate memory of this record: its key, its value and a constant overhead. */
    long size() {
        return size(key, value);
    }

    static long size(String key, Bytes value) {
        return 2L * key.length() + value.length() + EngineLimits.RECORD_OVERHEAD_BYTES;
    }
}
