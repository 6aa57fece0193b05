package io.claviger.server.requests;

import io.claviger.engine.Bytes;
import io.claviger.engine.Command;
import io.claviger.engine.Origin;
import io.claviger.engine.RecordWriteGuard;
import io.claviger.internal.text.JobAndPoolNames;
import java.nio.ByteBuffer;
import java.util.Optional;

/**
 * A write of a record.
 *
 * @param value the new value; empty to delete the record
 * @param ttlNanos the time to live of the record; 0 for none
 * @param expected the version that the record must have, {@link Command#ABSENT} or {@link Command#ANY_VERSION}
 * @param guard the grant that must be held; empty for none
 */
public record RecordWrite(
        String key, Optional<Bytes> value, long ttlNanos, long expected, Optional<RecordWriteGuard> guard) {

    Command command(Origin origin) {
        return value.<Command>map(bytes -> new Command.PutRecord(origin, key, bytes, ttlNanos, expected, guard))
                .orElseGet(() -> new Command.DeleteRecord(origin, key, expected, guard));
    }

    /** Returns whether the write must work for an identity at its limit: a deletion (A5), or a job's own record. */
    boolean isExemptFromLimits() {
        return value.isEmpty()
                || guard.map(RecordWriteGuard::name)
                        .filter(lock -> JobAndPoolNames.ownerOfRecord(key).equals(Optional.of(lock)))
                        .isPresent();
    }

    /** Returns bits that differ for every other write, and for every other seed. */
    ByteBuffer fingerprint(long seed) {
        return new KeyDerivationDigest("write")
                .add(seed)
                .add(key)
                .add(value.isPresent() ? 1 : 0)
                .add(value.orElse(Bytes.EMPTY).toArray())
                .add(ttlNanos)
                .add(expected)
                .add(guard.map(RecordWriteGuard::name).orElse(""))
                .add(guard.map(RecordWriteGuard::token).orElse(0L))
                .finish();
    }
}
