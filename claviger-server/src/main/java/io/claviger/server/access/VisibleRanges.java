package io.claviger.server.access;

import io.claviger.engine.NameRangeFilter;
import io.claviger.internal.JobAndPoolNames;
import java.util.ArrayList;
import java.util.List;

/**
 * Where the names can lie that some permissions make visible, so that a listing leaps over all others. The ranges also contain names that
 * only look like derived ones. {@link Caller} decides about each name.
 */
record VisibleRanges(NameRangeFilter locks, NameRangeFilter records) {
    static VisibleRanges of(List<Permission> permissions) {
        List<String> locks = new ArrayList<>();
        List<String> lockPrefixes = new ArrayList<>();
        List<String> keys = new ArrayList<>();
        List<String> keyPrefixes = new ArrayList<>();
        for (Permission permission : permissions) {
            String stem = permission.stem();
            if (permission.isPrefix()) {
                lockPrefixes.add(stem);
                keyPrefixes.add(JobAndPoolNames.poolRecord(stem));
                keyPrefixes.add(JobAndPoolNames.ONCE_PREFIX + stem);
            } else {
                String items = JobAndPoolNames.itemLock(stem, "");
                locks.add(stem);
                lockPrefixes.add(items);
                keys.add(JobAndPoolNames.poolRecord(stem));
                keyPrefixes.add(JobAndPoolNames.poolRecord(items));
                keyPrefixes.add(JobAndPoolNames.onceRecord(stem, ""));
            }
            if (permission.gives(Role.READ)) {
                (permission.isPrefix() ? keyPrefixes : keys).add(stem);
            }
        }
        return new VisibleRanges(NameRangeFilter.ofLocks(locks, lockPrefixes), NameRangeFilter.ofRecords(keys, keyPrefixes));
    }
}
