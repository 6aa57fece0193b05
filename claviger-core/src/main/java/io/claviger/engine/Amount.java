package io.claviger.engine;

/** A number of records, and their memory as in {@link Limits#MAX_RECORD_BYTES}. */
public record Amount(long count, long bytes) {
    /** No records. */
    public static final Amount NONE = new Amount(0, 0);

    /** Returns the sum. */
    public Amount plus(Amount other) {
        return new Amount(count + other.count, bytes + other.bytes);
    }

    /** Returns the difference. */
    public Amount minus(Amount other) {
        return new Amount(count - other.count, bytes - other.bytes);
    }
}
