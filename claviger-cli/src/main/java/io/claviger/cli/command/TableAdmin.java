package io.claviger.cli.command;

import io.claviger.client.RemoteAdmin.Lock;
import io.claviger.client.RemoteAdmin.Urgency;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Inspects and revokes the locks of a DynamoDB table. A table knows no waiters, sessions or ages, so those fields of a
 * lock have no meaning. All methods block.
 */
public interface TableAdmin extends AutoCloseable {
    /** Passes on the taken locks with a prefix, in the order of their names. It scans the whole table. */
    void forEachLock(String prefix, Consumer<Lock> each);

    /** Reads a lock; empty = it is free. */
    Optional<Lock> lock(String name);

    /** Returns whether a name has ever been used as a pool. */
    boolean isPool(String name);

    /** Revokes the grant with a token, and returns whether there was one. */
    boolean revoke(String name, long token, Urgency urgency);

    @Override
    void close();
}
