package io.claviger.server.gate;

import io.claviger.engine.ClientHoldingsView;
import io.claviger.engine.RecordUsage;
import io.claviger.internal.text.JobAndPoolNames;
import io.claviger.server.access.AccessRole;
import io.claviger.server.access.Identity;
import io.claviger.server.access.Permission;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * The records that an identity may write, including those of its jobs and pools. No record matches twice.
 *
 * @param prefixes the prefixes of keys
 * @param keys whole keys
 */
record WritableRecords(List<String> prefixes, List<String> keys) {

    static WritableRecords of(Identity identity) {
        Set<String> prefixes = new TreeSet<>();
        Set<String> keys = new TreeSet<>();
        for (Permission permission : identity.permissions()) {
            String pattern = permission.pattern();
            boolean isPrefix = pattern.endsWith("*");
            String name = isPrefix ? pattern.substring(0, pattern.length() - 1) : pattern;
            if (permission.grants(AccessRole.WRITE)) {
                (isPrefix ? prefixes : keys).add(name);
            }
            if (permission.grants(AccessRole.WRITE) || permission.grants(AccessRole.LOCK)) {
                prefixes.add(isPrefix ? JobAndPoolNames.ONCE_PREFIX + name : JobAndPoolNames.onceRecord(name, ""));
                (isPrefix ? prefixes : keys).add(JobAndPoolNames.poolRecord(name));
            }
        }
        List<String> shortest = NestedIdentityPrefixes.outermost(prefixes.stream());
        return new WritableRecords(
                shortest, keys.stream().filter(key -> !covers(shortest, key)).toList());
    }

    private static boolean covers(Collection<String> prefixes, String key) {
        return prefixes.stream().anyMatch(key::startsWith);
    }

    RecordUsage amount(ClientHoldingsView holdings) {
        return Stream.concat(
                        prefixes.stream().map(holdings::recordsUnder),
                        keys.stream()
                                .map(holdings::recordBytes)
                                .map(bytes -> new RecordUsage(Long.signum(bytes), bytes)))
                .reduce(RecordUsage.NONE, RecordUsage::plus);
    }
}
