package io.claviger.server.gate;

import io.claviger.engine.Bytes;
import io.claviger.engine.Command;
import io.claviger.engine.Origin;
import io.claviger.engine.OwnerKey;
import io.claviger.engine.RecordWriteGuard;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.UUID;

/** Commands with ordinary values, for a {@link TestConnection}. */
public final class Commands {
    /** A time that does not pass during a test. */
    public static final long LONG_NANOS = 300_000_000_000L;

    private Commands() {}

    public static OwnerKey key() {
        return OwnerKey.of(UUID.randomUUID());
    }

    public static Command acquire(String name) {
        return acquire(name, key());
    }

    public static Command acquire(String name, OwnerKey key) {
        return acquire(name, key, "");
    }

    public static Command acquire(String name, OwnerKey key, String actor) {
        return new Command.Acquire(
                Origin.NONE, name, key, 1, 1, LONG_NANOS, Command.Waiting.QUEUE, Command.Renewing.BY_SESSION, actor);
    }

    public static Command release(OwnerKey key) {
        return new Command.Release(Origin.NONE, key);
    }

    public static Command renew(OwnerKey key) {
        return new Command.Renew(Origin.NONE, key, 0);
    }

    public static Command handOff(OwnerKey key, OwnerKey ticket) {
        return new Command.HandOff(Origin.NONE, key, ticket, LONG_NANOS);
    }

    public static Command adopt(OwnerKey ticket) {
        return new Command.Adopt(Origin.NONE, ticket, key(), 0, Command.Renewing.BY_SESSION, "");
    }

    public static Command revoke(String name) {
        return new Command.Revoke(name, Optional.empty(), Command.Urgency.NOW);
    }

    public static Command put(String key, String value) {
        return put(key, value, Optional.empty());
    }

    public static Command put(String key, String value, Optional<RecordWriteGuard> guard) {
        return new Command.PutRecord(
                Origin.NONE, key, Bytes.copyOf(value.getBytes(StandardCharsets.UTF_8)), 0, Command.ANY_VERSION, guard);
    }

    public static Command delete(String key) {
        return delete(key, Optional.empty());
    }

    public static Command delete(String key, Optional<RecordWriteGuard> guard) {
        return new Command.DeleteRecord(Origin.NONE, key, Command.ANY_VERSION, guard);
    }
}
