package io.claviger.dynamodb;

/** The layout of a table: how its items store locks. All clients of a table must use the same layout. */
public enum DynamoLayout {
    /** Claviger's own layout. A token costs no extra write, and there are semaphores, records and pools. */
    NATIVE,
    /** The layout of lynk. Clients of lynk and of Claviger exclude each other. */
    LYNK,
    /** The layout of dynalock. Clients of dynalock and of Claviger exclude each other, and share their records. */
    DYNALOCK
}
