package io.claviger.server.gate;

import io.claviger.engine.ClientHoldingsView;
import io.claviger.engine.RecordUsage;
import io.claviger.internal.text.JobAndPoolNames;
import io.claviger.server.access.AccessRole;
import io.claviger.server.access.Caller;
import io.claviger.server.access.Identity;
import io.claviger.server.access.Permission;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Calculates how much an identity uses of the data that the engine keeps without an owner: records, and grants without
 * a session. It attributes them by their names, according to one version of the access file. Confined to the engine's
 * thread.
 */
final class IdentityUsageCalculator {
    /** The grants are read again when one in this many may have changed, so a call takes constant time on average. */
    private static final int RESCAN_DIVISOR = 64;

    private final Caller caller;
    private final List<Identity> version;
    private final WritableRecords writable;
    private final NestedIdentityPrefixes nestedRecords;
    private final NestedIdentityPrefixes nestedLocks;
    private final Map<String, Long> grantBytes = new HashMap<>();
    private long scannedBytes;
    private int callsUntilScan;

    IdentityUsageCalculator(Caller caller) {
        this.caller = caller;
        this.version = caller.allIdentities();
        Identity identity = caller.identity();
        this.writable = WritableRecords.of(identity);
        this.nestedRecords = NestedIdentityPrefixes.of(
                identity, version, each -> WritableRecords.of(each).prefixes());
        this.nestedLocks = NestedIdentityPrefixes.of(
                identity,
                version,
                each -> each.permissions().stream()
                        .filter(permission -> permission.isPrefix() && permission.grants(AccessRole.LOCK))
                        .map(Permission::stem)
                        .toList());
    }

    @SuppressWarnings("ReferenceEquality") // Each version of the file is one object.
    boolean isCurrent() {
        return caller.isValid() && version == caller.allIdentities();
    }

    /** Returns the records that count against the write of a key. */
    RecordUsage records(String key, ClientHoldingsView holdings) {
        RecordUsage own = writable.amount(holdings);
        for (String prefix : nestedRecords.sorted()) {
            if (!key.startsWith(prefix)) {
                own = own.minus(holdings.recordsUnder(prefix));
            }
        }
        return own;
    }

    /** Returns the approximate memory of the grants without a session that count against another one on a name. */
    long bytesWithoutSession(String name, ClientHoldingsView holdings) {
        long all = holdings.bytesWithoutSession();
        if (--callsUntilScan < 0 || Math.abs(all - scannedBytes) > all / RESCAN_DIVISOR) {
            grantBytes.clear();
            holdings.forEachWithoutSession((each, bytes) -> {
                if (caller.may(AccessRole.LOCK, each)) {
                    grantBytes.merge(nestedPrefixOf(each), bytes, Long::sum);
                }
            });
            scannedBytes = all;
            callsUntilScan = holdings.grantsWithoutSession() / RESCAN_DIVISOR;
        }
        String nested = nestedPrefixOf(name);
        return grantBytes.getOrDefault("", 0L) + (nested.isEmpty() ? 0 : grantBytes.getOrDefault(nested, 0L));
    }

    private String nestedPrefixOf(String lock) {
        return nestedLocks.prefixOf(JobAndPoolNames.ofItemLock(lock)
                .map(JobAndPoolNames.ParsedName::name)
                .orElse(lock));
    }
}
