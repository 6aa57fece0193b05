package io.claviger.engine;

/**
 * A condition of a write: it takes effect only while a grant is held.
 *
 * @param name the name of the lock
 * @param token the token of the grant
 */
public record RecordWriteGuard(String name, long token) {}
