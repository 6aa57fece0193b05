package io.claviger.kv;

/** Specifies how recent the result of a read from a {@link KeyValueStore} must be. */
public enum ReadConsistency {
    /** The read sees every write that was confirmed before it (SPEC K6). */
    CONSISTENT,
    /** The read may return a slightly older state. Backends for which this is not cheaper read consistently. */
    EVENTUAL
}
