package io.claviger.server.access;

import io.claviger.engine.NameRangeFilter;
import io.claviger.internal.text.JobAndPoolNames;
import java.util.ArrayList;
import java.util.List;

/**
 * The ranges that contain all names that some permissions make visible, so that a listing can skip all other names. The
 * ranges also contain names that only look like derived ones. {@link Caller} decides about each name.
 */
record VisibleNameRanges(NameRangeFilter locks, NameRangeFilter records) {
    static VisibleNameRanges of(List<Permission> permissions) {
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
            if (permission.grants(AccessRole.READ)) {
                (permission.isPrefix() ? keyPrefixes : keys).add(stem);
            }
        }
        return new VisibleNameRanges(
                NameRangeFilter.ofLocks(locks, lockPrefixes), NameRangeFilter.ofRecords(keys, keyPrefixes));
    }
}
