package io.claviger.server.gate;

import io.claviger.engine.ClientHoldingsView;
import io.claviger.engine.LockMachine;
import io.claviger.server.access.Identity;
import io.claviger.wire.RecordLimit;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.Supplier;

/** Reads how much of each limit of records is used: those of the engine, and those of the access file. Thread-safe. */
public final class RecordLimitReader {
    private final Supplier<List<Identity>> identities;
    private List<Identity> version = List.of();
    private List<LimitedIdentity> limited = List.of();

    private record LimitedIdentity(Identity identity, WritableRecords records) {
        RecordLimit limit(ClientHoldingsView holdings) {
            return new RecordLimit(
                    RecordLimit.Kind.IDENTITY,
                    identity.name(),
                    records.amount(holdings).bytes(),
                    identity.limits().recordBytes());
        }
    }

    /** @param identities returns the entries of the access file: the same object until the file changes */
    public RecordLimitReader(Supplier<List<Identity>> identities) {
        this.identities = identities;
    }

    /** Returns all limits, the fullest first. The caller must have exclusive use of the engine. */
    @SuppressWarnings("ReferenceEquality") // Each version of the file is one object.
    public synchronized List<RecordLimit> read(LockMachine machine) {
        ClientHoldingsView holdings = machine.holdings();
        List<Identity> current = identities.get();
        if (current != version) {
            if (!limited.isEmpty()) {
                // A follower has no gate that would free the sums of the previous patterns.
                holdings.clearPrefixSums();
            }
            version = current;
            limited = current.stream()
                    .filter(identity -> identity.limits().recordBytes() != Identity.Limits.UNLIMITED)
                    .map(identity -> new LimitedIdentity(identity, WritableRecords.of(identity)))
                    .toList();
        }
        List<RecordLimit> limits = new ArrayList<>(RecordLimit.of(holdings));
        limited.forEach(identity -> limits.add(identity.limit(holdings)));
        limits.sort(Comparator.comparingLong(RecordLimit::percent).reversed());
        return limits;
    }
}
